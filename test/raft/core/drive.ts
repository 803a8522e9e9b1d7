import type { ExecutionContext } from 'ava';
import { toMillis, type Message } from '../../../src/raft/core/types.ts';
import type { SimNode } from './sim-node.ts';
import { World, type WorldOptions } from './world.ts';

/** A world in which no node has had leader contact recently, so all of them may vote. */
export function oldWorld(options: Partial<WorldOptions> = {}): World {
  const world = new World({ nodes: 3, ...options });
  world.now = toMillis(world.now + 1000);
  return world;
}

/** Delivers a message to a node and returns its response once its writes complete. */
export function responseTo(node: SimNode, message: Message): Message | undefined {
  node.sent.length = 0;
  node.step({ kind: 'message', message });
  node.sync();
  return node.sent.at(-1);
}

/** Expects a vote or pre-vote response. */
export function granted(t: ExecutionContext, message: Message | undefined, expected: boolean): void {
  t.true(message?.kind === 'voteResp' || message?.kind === 'preVoteResp');
  t.is(message !== undefined && 'granted' in message && message.granted, expected);
}

/** Elects `a` in a world whose disks are driven by hand. */
export function electByHand(world: World): SimNode {
  const a = world.node('a');
  for (let i = 0; i < 40 && a.commit === 0; i++) {
    world.now = toMillis(world.now + 100);
    a.step({ kind: 'tick' });
    pump(world, 'abcde');
  }
  return a;
}

/** Runs several delivery rounds in which only the disks of `ids` complete their writes. */
export function pump(world: World, ids: string): void {
  for (let round = 0; round < 6; round++) {
    world.deliver();
    for (const node of world.all) if (node.up && ids.includes(node.id)) node.sync();
  }
}
