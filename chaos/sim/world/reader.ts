import { assert } from '../../../src/errors/flotilla-error.ts';
import type { SimCluster } from './cluster.ts';
import { repeat } from './repeat.ts';

const pauseMs = 60;

/**
 * Requests read indexes from random brokers, and checks that none is below the commit index at the time of the request (R43).
 * @returns a function that stops the requests
 */
export function readIndexes(cluster: SimCluster): () => void {
  const random = cluster.choices.stream('reader');
  return repeat({ loop: cluster.loop, random, pauseMs }, () => {
    const { nodes, commit } = cluster;
    const node = random.pick(nodes);
    node.run(() => {
      node.replica?.node.readIndex((index) => {
        cluster.effect(index === undefined ? 'read index refused' : 'read index');
        cluster.guard(() =>
          assert(
            index === undefined || index >= commit,
            `${node.id} reads at index ${index}, but entry ${commit} was already committed (R43)`,
          ),
        );
      });
    });
  });
}
