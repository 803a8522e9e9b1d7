import type { Mutant } from './mutant.ts';

/** A gateway reports the outcome of a forwarded request correctly, even if leaders change or streams break. */
export const forwardingMutants: readonly Mutant[] = [
  {
    bug: 'B13',
    name: 'request that an old leader may have stored is refused',
    rule: 'R21',
    file: 'src/gateway/forward/call.ts',
    old: '    if (!unsent) this.#maybeDone = true;\n',
    new: '    void unsent;\n',
  },
  {
    bug: 'B13',
    name: 'refusal of a retry hides the unknown outcome of the first attempt',
    rule: 'R21',
    file: 'src/gateway/forward/call.ts',
    old: '      this.#maybeDone = true;\n      this.#wait(hint);',
    new: '      this.#wait(hint);',
  },
  {
    bug: 'B13',
    name: 'broken stream refuses requests that it had sent',
    rule: 'R21',
    file: 'src/gateway/forward/link.ts',
    old: 'reply(sent ? unknown(reason)',
    new: 'reply(sent && this.#closed ? unknown(reason)',
  },
  {
    bug: 'B13',
    name: 'retried send keeps the offsets of the old leader',
    rule: 'C6',
    file: 'src/gateway/operations/send.ts',
    old: 'unassigned(keep(request.records))',
    new: 'request.count < 0 ? unassigned(request.records) : keep(request.records)',
  },
  {
    bug: '-',
    name: 'message wakes every waiting receiver',
    rule: 'consumer-groups.md',
    file: 'src/store/leader/waiting-receives/notified-receivers.ts',
    old: 'this.#count += 1;',
    new: 'this.#count += 0;',
  },
  {
    bug: '-',
    name: 'receive waits for one broker group only',
    rule: 'consumer-groups.md',
    file: 'src/gateway/forward/peeker.ts',
    old: 'const asked = waits || led.length === 0 ? groups : led;',
    new: 'const asked = (waits || led.length === 0 ? groups : led).slice(0, 1);',
  },
  {
    bug: '-',
    name: 'broker group counts as missing during an election',
    rule: 'find-messages.md',
    file: 'src/gateway/forward/outages.ts',
    old: 'since + electionMaxMs',
    new: 'since + electionMaxMs / 1e9',
  },
  {
    bug: '-',
    name: 'another broker group accepts retries during an election',
    rule: 'C6',
    file: 'src/gateway/forward/outages.ts',
    old: 'electionMaxMs : awayAfterMs',
    new: 'electionMaxMs : awayAfterMs / 1e9',
  },
];
