import type { Mutant } from './mutant.ts';

const leader = 'src/store/leader/sessions';
const commits = 'src/store/leader/commits';
const tables = 'src/store/sessions';

/** Bugs in sessions, wills, retained messages and commits. */
export const sessionMutants: readonly Mutant[] = [
  {
    bug: '-',
    name: 'sweep passes a subscription in flight',
    rule: 'S40',
    file: 'src/store/leader/session-backlogs/sweep-writer.ts',
    old: 'Math.min(wanted, fence.limit)',
    new: 'wanted',
  },
  {
    bug: '-',
    name: 'late subscription does not rewind the sweep',
    rule: 'S40',
    file: `${commits}/transaction.ts`,
    old: "kind: 'rewindSweep', topic, offset }",
    new: "kind: 'rewindSweep', topic, offset: fence.proposed }",
  },
  {
    bug: '-',
    name: 'commit ignores the lease changes in flight',
    rule: 'C35',
    file: `${commits}/commits.ts`,
    old: 'isEnding(offset, lease.generation)',
    new: 'isEnding(-1, lease.generation)',
  },
  {
    bug: '-',
    name: 'refused commit keeps its earlier sends',
    rule: 'C35',
    file: `${commits}/transact.ts`,
    old: "if (outcome.kind !== 'done') transaction.rollBack();",
    new: '',
  },
  {
    bug: '-',
    name: 'retry of a step is not recognized',
    rule: 'C31',
    file: `${leader}/steps.ts`,
    old: 'transaction.remember(key);',
    new: '',
  },
  {
    bug: '-',
    name: 'step of a replaced connection is stored',
    rule: 'C32',
    file: `${leader}/steps.ts`,
    old: 'stale.length > 0',
    new: 'stale.length < 0',
  },
  {
    bug: '-',
    name: 'resumed session loses its fields',
    rule: 'C32',
    file: `${tables}/session-table.ts`,
    old: 'resumed?.fields ?? []',
    new: '[]',
  },
  {
    bug: '-',
    name: 'mark does not advance its sessions',
    rule: 'C30',
    file: `${tables}/session-table.ts`,
    old: 'mark.count > marksSeen',
    new: 'mark.count < marksSeen',
  },
  {
    bug: '-',
    name: 'retention ignores the positions of sessions',
    rule: 'C30',
    file: `${tables}/oldest-session.ts`,
    old: 'rows.size === 0',
    new: 'rows.size >= 0',
  },
  {
    bug: '-',
    name: 'retained message is not replaced',
    rule: 'C33',
    file: `${tables}/retained-table.ts`,
    old: 'this.set(command)',
    new: 'this.set(this.get(topic, name) ?? command)',
  },
  {
    bug: '-',
    name: 'discarded will is published',
    rule: 'C34',
    file: `${leader}/steps.ts`,
    old: "close === 'discardWill' && row.will !== undefined",
    new: "close === 'discardWill' && row.will === undefined",
  },
  {
    bug: '-',
    name: 'takeover drops the will',
    rule: 'C34',
    file: `${leader}/opens.ts`,
    old: 'transaction.publishWill(old)',
    new: 'transaction.publishWill({ ...old, will: undefined })',
  },
  {
    bug: '-',
    name: 'sessions of a dead holder stay connected',
    rule: 'C34',
    file: `${leader}/holders.ts`,
    old: 'sessionTimes.holderMs <= this.#context.steadyClock()',
    new: 'Infinity <= this.#context.steadyClock()',
  },
];
