import { reportLimitClaims } from '../../gateway/operations/quota-reports.ts';
import type { ClaimReport, PeerClaims } from '../../store/leader/receive/throttle/throttles.ts';
import { callLimits, type ReconcilerContext } from './context.ts';

const everyMs = 200;
const responseMs = 1000;
/** No share grows while a broker group is unreachable, until this time has passed. An election is shorter. */
const lostMs = 5000;

interface Peer {
  report: ClaimReport | undefined;
  failingSinceMs: number | undefined;
}

/** Reads the other leaders' claims on the delivery limits of consumer groups, so that the limits hold for the whole cluster. */
export class ClaimPoller {
  readonly #context: ReconcilerContext;
  readonly #peers = new Map<string, Peer>();

  constructor(context: ReconcilerContext) {
    this.#context = context;
  }

  start(): void {
    this.#context.leader.throttles.isShared = this.#others().length > 0;
    const run = (): Promise<number> => this.#poll().then(() => everyMs);
    this.#context.tasks.loop({ name: 'the poll of delivery limits', run });
  }

  #others(): string[] {
    const { backend, group } = this.#context;
    return backend.view.groups.map(({ name }) => name).filter((name) => name !== group);
  }

  async #poll(): Promise<void> {
    const { throttles } = this.#context.leader;
    const others = this.#others();
    throttles.isShared = others.length > 0;
    const confirm = throttles.isShared ? throttles.propose() : undefined;
    if (confirm === undefined) return this.#peers.clear();
    const peers = await Promise.all(others.map((name) => this.#fetch(name)));
    if (peers.every((peer) => peer !== undefined)) confirm(peers);
  }

  /** Returns undefined if the broker group has only recently become unreachable. */
  async #fetch(brokerGroup: string): Promise<PeerClaims | undefined> {
    const { backend, clock } = this.#context;
    const peer = this.#peers.get(brokerGroup) ?? { report: undefined, failingSinceMs: undefined };
    this.#peers.set(brokerGroup, peer);
    const outcome = await backend.call(
      reportLimitClaims,
      { brokerGroup },
      callLimits(this.#context, responseMs),
    );
    if (outcome.kind === 'done') {
      peer.report = new Map(outcome.value.map((claims) => [claims.group, claims]));
      peer.failingSinceMs = undefined;
      return { brokerGroup, report: peer.report, isLost: false };
    }
    peer.failingSinceMs ??= clock.monotonicMs();
    const isLost = clock.monotonicMs() - peer.failingSinceMs >= lostMs;
    return isLost ? { brokerGroup, report: peer.report, isLost } : undefined;
  }
}
