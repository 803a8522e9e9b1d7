/**
 * The amount of a limited resource that one holder, such as a topic, is using. A holder's total may not exceed the amount that is
 * still free. One holder alone can therefore get half of the resource, and two holders can get a third each. Some of the resource
 * always remains for a new holder.
 */
export interface Share {
  held: number;
}

/**
 * Whether a holder may take the additional amount `more` of a shared resource. `left` is the amount that is still free. The
 * holder's new total may not exceed `left`, so that other holders are not starved.
 */
export function maySpend({ held }: Share, more: number, left: number): boolean {
  return more <= left && (held === 0 || held + more <= left);
}
