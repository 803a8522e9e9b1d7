/**
 * The amount of a limited resource that one holder, such as a topic, is using. A holder may use at most as much as is still free.
 * A single holder can therefore get half of the resource, two holders can get a third each, and there is always room for another
 * holder.
 */
export interface Share {
  held: number;
}

/**
 * Whether a holder may take `more` of a shared resource of which `left` is free. Its total may not exceed `left`, so that other
 * holders are not starved.
 */
export function maySpend({ held }: Share, more: number, left: number): boolean {
  return more <= left && (held === 0 || held + more <= left);
}
