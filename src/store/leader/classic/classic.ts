import type { LeaderContext } from '../context.ts';
import type { CheckProcessor } from '../delays-and-transactions/checks.ts';
import type { SendProcessor } from '../send/sends.ts';
import { ClientProcessor } from './clients.ts';
import { ImportProcessor } from './imports.ts';
import { LockProcessor } from './locks.ts';
import { LookupProcessor } from './lookups.ts';
import { OffsetProcessor } from './offsets.ts';
import { PullProcessor } from './pulls.ts';
import { QueueSends } from './queue-sends.ts';
import { RetryProcessor, type RetryParts } from './retries.ts';
import type { Processor } from '../processor.ts';

type Processors = Omit<RetryParts, 'lookups'> & {
  readonly sends: SendProcessor;
  readonly checks: CheckProcessor;
};

/** The processors for classic clients, which address queues themselves and commit offsets instead of acknowledging leases. */
export class ClassicProcessors {
  readonly sends: QueueSends;
  readonly lookups: LookupProcessor;
  readonly offsets: OffsetProcessor;
  readonly pulls: PullProcessor;
  readonly locks: LockProcessor;
  readonly clients: ClientProcessor;
  readonly retries: RetryProcessor;
  readonly imports: ImportProcessor;
  /** The processors that have hooks, for `Leader.processors`. */
  readonly processors: readonly Processor[];

  constructor(context: LeaderContext, { sends, checks, topics, migrations, receives }: Processors) {
    this.sends = new QueueSends(context, sends);
    this.lookups = new LookupProcessor(context);
    this.imports = new ImportProcessor(sends, this.lookups);
    this.offsets = new OffsetProcessor(context, this.lookups);
    this.pulls = new PullProcessor(context, this.offsets);
    this.locks = new LockProcessor(context);
    this.clients = new ClientProcessor(context, checks);
    this.retries = new RetryProcessor(context, { topics, migrations, receives, lookups: this.lookups });
    this.processors = [this.pulls, this.locks, this.clients, this.retries];
  }
}
