import { paths } from '../../../src/commitlog/format/paths.ts';
import { hardStateSlots, readSlots } from '../../../src/commitlog/format/slots.ts';
import { decodeHardState } from '../../../src/commitlog/format/state-files.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { Message } from '../../../src/raft/core/types.ts';
import { durableView } from '../platform/sim-disk.ts';
import type { SimNode } from '../world/node.ts';

/**
 * Checks that a vote is durable before it is sent, so that a crash cannot revoke it (I9, I22). Acknowledged entries are checked
 * when they are committed (I21).
 */
export class PromiseOracle {
  readonly #votes = new Map<string, string>();

  onSend(node: SimNode, message: Message): void {
    const isRequest = message.kind === 'voteReq';
    if (!isRequest && !(message.kind === 'voteResp' && message.granted)) return;
    const choice = isRequest ? node.id : message.to;
    const [slot] = readSlots(durableView(node.platter), paths.hardState(node.dataDir), hardStateSlots);
    assert(slot !== undefined, `${node.id} casts a vote without a durable hard state (I9)`);
    const { term, vote } = decodeHardState(slot.payload);
    assert(
      term === message.term && vote === choice,
      `${node.id} votes for ${choice} in term ${message.term}, but its disk has a vote for ${vote} in term ${term} (I9)`,
    );
    const key = `${node.id}/${message.fromDiskId}/${node.rollbacks}/${message.term}`;
    const earlier = this.#votes.get(key);
    assert(earlier === undefined || earlier === choice, `${key} votes for ${earlier} and for ${choice} (I2)`);
    this.#votes.set(key, choice);
  }
}
