import type { Clock } from '../../runtime/clock.ts';
import type { CoreDeps, CoreOptions, SeedOrder } from '../core/types.ts';
import type { RaftLog } from './raft-log.ts';
import type { StallLogger } from './stall-watchdog.ts';
import type { StateMachine } from './state-machine.ts';
import type { FetchRequest, Transport } from './transport/transport.ts';

export interface RaftNodeOptions extends CoreOptions {
  /** Driver clock. An election that is due earlier does not wait for it. */
  readonly tickMs: number;
  /** A leader gathers no further batch while this many of its own wait for their commit. */
  readonly uncommittedBatchesMax: number;
  readonly batchBytesMax: number;
  /** Inputs taken per turn; the rest waits for the next turn. */
  readonly mailboxMax: number;
}

export interface RaftNodeDeps {
  readonly log: RaftLog;
  readonly transport: Transport;
  readonly state: StateMachine;
  readonly clock: Clock;
  readonly logger: StallLogger;
  readonly random: CoreDeps['random'];
  readonly commitRule?: CoreDeps['commitRule'];
  /** Answers what peers fetch. @throws FlotillaError */
  readonly serveFetch: (request: FetchRequest) => Promise<Buffer>;
  /** What to fetch now, to be answered with `seedFetched`; an earlier order is void. */
  readonly onSeed: (order: SeedOrder | undefined) => void;
  /** Called once, when the node must stop because the disk failed or an invariant is broken. */
  readonly onFatal: (error: Error) => void;
}
