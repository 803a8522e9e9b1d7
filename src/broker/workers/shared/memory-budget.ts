import { memoryBudget, noUsage, type BudgetUsage, type MemoryBudget } from '../../../net/memory/budget.ts';
import { deliveryMemory, type DeliveryMemory } from '../../../net/memory/delivery-memory.ts';
import { uploads, type Uploads } from '../../../net/memory/uploads.ts';
import { systemClock, type Clock } from '../../../runtime/clock.ts';
import { oncePerTurn } from '../../../runtime/once-per-turn.ts';
import { method, type Link } from '../link/link.ts';
import type { Worker } from '../link/sides.ts';

/** The part of the budget by which all workers together may grow a use before the core has confirmed it. */
const unconfirmedShare = 1 / 16;
/** A process reports a change as soon as it exceeds this part of a worker's window. */
const stepShare = 1 / 4;
/** Smaller changes are reported at this interval, so that all processes agree on whether the budget is used up. */
export const exactEveryMs = 1000;

const uses = ['uploads', 'sends', 'transactions', 'deliveries'] as const;
const byteKeys = [...uses, 'large', 'medium'] as const;
const queues = ['large', 'medium', 'deliveries'] as const;

/** What the core tells a worker. */
interface View {
  readonly others: BudgetUsage;
  /** How far the worker may grow a use beyond its confirmed report. */
  readonly windowBytes: number;
  /** Whether the core has just received the worker's report. */
  readonly confirms: boolean;
}

const report = method<[BudgetUsage]>('budget.report');
const view = method<[View]>('budget.view');

/** The budget of one process, and the queues in which its clients wait. */
export interface LocalBudget {
  readonly budget: MemoryBudget;
  readonly uploads: Uploads;
  readonly deliveries: DeliveryMemory;
}

const thisProcess: LocalBudget = { budget: memoryBudget, uploads, deliveries: deliveryMemory };

function usageOf(local: LocalBudget): BudgetUsage {
  const [large, medium] = [local.uploads.usageOf('large'), local.uploads.usageOf('medium')];
  return {
    bytes: { ...local.budget.used, large: large.reservedBytes, medium: medium.reservedBytes },
    waiting: {
      large: Number(large.hasWaiters),
      medium: Number(medium.hasWaiters),
      deliveries: Number(local.deliveries.hasWaiters),
    },
  };
}

function sum(usages: readonly BudgetUsage[]): BudgetUsage {
  const total = noUsage();
  for (const { bytes, waiting } of usages) {
    for (const key of byteKeys) total.bytes[key] += bytes[key];
    for (const queue of queues) total.waiting[queue] += waiting[queue];
  }
  return total;
}

/** Whether a queue has formed or emptied, or a figure has returned to 0 or changed by more than the step. */
function differs(now: BudgetUsage, sent: BudgetUsage, stepBytes: number): boolean {
  return (
    queues.some((queue) => now.waiting[queue] !== sent.waiting[queue]) ||
    byteKeys.some(
      (key) => Math.abs(now.bytes[key] - sent.bytes[key]) > (now.bytes[key] === 0 ? 0 : stepBytes),
    )
  );
}

function setOthers(local: LocalBudget, others: BudgetUsage): void {
  local.budget.others = others;
  local.uploads.wake();
  local.deliveries.wake();
}

interface Member {
  usage: BudgetUsage;
  /** The other processes' usage, as the worker knows it. */
  sent: BudgetUsage;
}

/** The core's side of the shared memory budget. It tells each worker what the other processes hold. */
export class BudgetHub {
  readonly #local: LocalBudget;
  readonly #clock: Clock;
  readonly #members = new Map<Link, Member>();
  readonly #changed: () => void;
  #timer: Disposable | undefined;

  constructor(local: LocalBudget, clock: Clock) {
    this.#local = local;
    this.#clock = clock;
    this.#changed = oncePerTurn(clock, () => this.#publish(stepShare * this.#windowBytes));
  }

  /** Counts a worker's usage until it exits. A stopped worker still occupies its memory, so it counts until the pool kills it. */
  add({ link, exited }: Worker): void {
    const member: Member = { usage: noUsage(), sent: noUsage() };
    this.#members.set(link, member);
    link.serve(report, (usage) => {
      if (exited.aborted) return;
      member.usage = usage;
      this.#send(link, member, true);
      this.#recount();
    });
    exited.addEventListener('abort', () => {
      this.#members.delete(link);
      this.#recount();
      this.#onMembersChanged();
    });
    this.#onMembersChanged();
  }

  get #windowBytes(): number {
    return (unconfirmedShare * this.#local.budget.limitBytes) / this.#members.size;
  }

  #onMembersChanged(): void {
    const isShared = this.#members.size > 0;
    this.#local.budget.onChange = isShared ? this.#changed : undefined;
    this.#timer?.[Symbol.dispose]();
    this.#timer = isShared ? this.#clock.every(exactEveryMs, () => this.#publish(0)) : undefined;
    for (const [link, member] of this.#members) this.#send(link, member, false);
  }

  #recount(): void {
    setOthers(this.#local, sum(Array.from(this.#members.values(), ({ usage }) => usage)));
    this.#changed();
  }

  #publish(stepBytes: number): void {
    for (const [link, member] of this.#members) {
      const others = this.#othersOf(member);
      if (stepBytes > 0) this.#ignoreSmallDrops(others, member);
      if (differs(others, member.sent, stepBytes)) this.#send(link, member, false);
    }
  }

  /**
   * A reader in the core takes and frees a few MiB for each response, which would otherwise wake every worker twice. An overestimate
   * of deliveries is harmless, because they wait instead of being refused.
   */
  #ignoreSmallDrops({ bytes }: BudgetUsage, { usage, sent }: Member): void {
    const { deliveries } = sent.bytes;
    if (usage.waiting.deliveries === 0 && deliveries <= unconfirmedShare * this.#local.budget.limitBytes)
      bytes.deliveries = Math.max(bytes.deliveries, deliveries);
  }

  #send(link: Link, member: Member, confirms: boolean): void {
    member.sent = this.#othersOf(member);
    link.notify(view, { others: member.sent, windowBytes: this.#windowBytes, confirms });
  }

  #othersOf(member: Member): BudgetUsage {
    const others = [...this.#members.values()].filter((other) => other !== member);
    return sum([usageOf(this.#local), ...others.map(({ usage }) => usage)]);
  }
}

/** Like the budget, the hub belongs to the process, and so serves the workers of every broker that runs in it. */
export const budgetHub: BudgetHub = new BudgetHub(thisProcess, systemClock);

/** The worker's side of the shared memory budget. It has at most one unconfirmed report. */
export function joinBudget(link: Link, clock: Clock, local: LocalBudget = thisProcess): Disposable {
  const { budget } = local;
  let confirmed = noUsage();
  let reported = confirmed;
  let windowBytes = Infinity;
  const setCeilings = (): void => {
    const ceilings = { ...budget.used };
    for (const use of uses) ceilings[use] = Math.min(confirmed.bytes[use], reported.bytes[use]) + windowBytes;
    budget.ceilings = ceilings;
  };
  const reportAbove = (stepBytes: number): void => {
    if (reported !== confirmed) return;
    const usage = usageOf(local);
    if (!differs(usage, reported, stepBytes)) return;
    link.notify(report, (reported = usage));
    setCeilings();
  };
  const changed = oncePerTurn(clock, () => reportAbove(stepShare * windowBytes));
  budget.onChange = changed;
  link.serve(view, (newest) => {
    if (newest.confirms) confirmed = reported;
    windowBytes = newest.windowBytes;
    setCeilings();
    setOthers(local, newest.others);
    changed();
  });
  return clock.every(exactEveryMs, () => reportAbove(0));
}
