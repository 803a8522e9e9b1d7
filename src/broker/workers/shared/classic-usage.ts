import { ClassicUsage, type UsageChange } from '../../../gateway/classic/classic-usage.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { oncePerTurn } from '../../../runtime/once-per-turn.ts';
import { method, type Link } from '../link/link.ts';
import type { Workers } from '../link/sides.ts';

const changed = method<[readonly UsageChange[]]>('classicUsage.changed');

/** Sends the net changes of each turn, so that heartbeats that change nothing cause no message. Returns a function that sends them now. */
function sendChanges(usage: ClassicUsage, clock: Clock, send: (changes: UsageChange[]) => void): () => void {
  let unsent = new ClassicUsage();
  const flush = (): void => {
    const changes = unsent.asChanges();
    unsent = new ClassicUsage();
    if (changes.length > 0) send(changes);
  };
  const schedule = oncePerTurn(clock, flush);
  usage.onChange = (change) => {
    unsent.apply(change);
    schedule();
  };
  return flush;
}

/** Makes the limits on classic connections apply to the core and its workers together. */
export function shareClassicUsage(pool: Workers, usage: ClassicUsage, clock: Clock): void {
  const flush = sendChanges(usage, clock, (changes) => pool.notifyAll(changed, changes));
  pool.onStart(({ link, exited }) => {
    const held = new ClassicUsage();
    const spread = (changes: readonly UsageChange[]): void => {
      for (const change of changes) for (const count of [usage, held]) count.apply(change);
      for (const other of pool.workers) if (other.link !== link) other.link.notify(changed, changes);
    };
    // The new worker is not in the pool yet, so it gets the unsent changes only as part of the total.
    flush();
    link.notify(changed, usage.asChanges());
    link.serve(changed, (changes) => {
      if (!exited.aborted) spread(changes);
    });
    exited.addEventListener('abort', () => spread(held.asChanges().map(negated)));
  });
}

function negated(change: UsageChange): UsageChange {
  return { ...change, rows: -change.rows, bytes: -change.bytes };
}

export function joinClassicUsage(link: Link, usage: ClassicUsage, clock: Clock): void {
  sendChanges(usage, clock, (changes) => link.notify(changed, changes));
  link.serve(changed, (changes) => changes.forEach((change) => usage.apply(change)));
}
