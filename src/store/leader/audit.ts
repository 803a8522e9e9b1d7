import { done } from '../../errors/outcome.ts';
import type { AuditQuery, AuditRecord } from '../../model/audit.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { Reply } from '../api.ts';
import { encodeCommand } from '../commands/commands.ts';
import { addRecord } from './command-work.ts';
import type { SessionContext } from './context.ts';
import { noFormat, notLeader, overloaded } from './refusals.ts';

/** Stores and lists audit records. */
export class AuditProcessor {
  readonly #context: SessionContext;

  constructor(context: SessionContext) {
    this.#context = context;
  }

  append(records: readonly AuditRecord[], reply: Reply<null>): void {
    const { closed, format, groupName, workQueue } = this.#context;
    if (closed) return reply(notLeader);
    if (format() < dataFormats.audit) return reply(noFormat(groupName, dataFormats.audit));
    const commands = records.map((record) => encodeCommand({ kind: 'audit', record }));
    const isQueued = workQueue.push({
      bytes: commands.reduce((sum, { length }) => sum + length, 0),
      emit(draft) {
        for (const command of commands) addRecord(draft, command);
        return true;
      },
      applied: () => reply(done(null)),
      failed: reply,
    });
    return isQueued ? undefined : reply(overloaded);
  }

  list(query: AuditQuery, reply: Reply<readonly AuditRecord[]>): void {
    const { reads, state } = this.#context;
    reads.read(reply, () => done(state.audit.list(query)));
  }
}
