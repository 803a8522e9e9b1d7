import { downloadArchive } from '../../../src/commitlog/archive/download.ts';
import { listHistories } from '../../../src/commitlog/archive/folder.ts';
import { finishRestore } from '../../../src/commitlog/backup/restore.ts';
import { assert, FlotillaError, toError } from '../../../src/errors/flotilla-error.ts';
import { newHistoryRecord } from '../../../src/store/begin-history.ts';
import { Incarnation } from '../event-loop.ts';
import { inlineWriter } from '../platform/inline-writer.ts';
import type { SimBucket } from '../platform/sim-bucket.ts';
import { SimClock } from '../platform/sim-clock.ts';
import { SimDisk } from '../platform/sim-disk.ts';
import { SimObjectStore } from '../platform/sim-object-store.ts';
import type { SimCluster } from '../world/cluster.ts';
import { noLock, type NodeArchive } from '../world/node-config.ts';
import { SimNode } from '../world/node.ts';
import { archiveUrl } from './sim-archive.ts';

const never = new AbortController().signal;

/** The arguments of `flotilla backup restore`. */
interface RestoreOrder {
  readonly bucket: SimBucket;
  /** The folder of the history to restore. */
  readonly prefix: string;
  /** Undefined for the latest archived entry. */
  readonly atMs: number | undefined;
  readonly takesOver: boolean;
}

/** Adds a machine for a broker that is alone in a cluster of its own. Its process restarts if it is killed, and must not exit. */
export function loneNode(
  source: SimCluster,
  own: { readonly id: string; readonly cluster: string; readonly archive?: NodeArchive },
): SimNode {
  const { loop, choices, network, streams, world } = source;
  const { id } = own;
  const ignore = (): void => undefined;
  const node = new SimNode(
    {
      ...source.node('b0').options,
      ...own,
      members: [id],
      addresses: () => new Map(),
      preferredLeader: undefined,
      forwarding: false,
      upgradeAtMs: undefined,
    },
    {
      loop,
      choices,
      streams,
      nameServer: undefined,
      wiring: { network, endpoint: () => undefined, run: ignore, onSend: ignore, after: ignore },
      events: {
        started: ignore,
        ended(ended, error) {
          if (error === undefined) loop.schedule(10_000, undefined, () => ended.start());
          else source.fail(new Error(`the restored broker ${id} exits: ${error.message} (C42)`));
        },
        effect: (effect) => source.effect(effect),
      },
    },
  );
  world.servers.set(id, node);
  return node;
}

/** Fills the node's empty disk as `flotilla backup restore` does, and returns the index of the last restored entry. */
export async function restoreOnto(node: SimNode, source: SimCluster, order: RestoreOrder): Promise<number> {
  const { loop, choices } = source;
  const { bucket, prefix, atMs, takesOver } = order;
  const incarnation = new Incarnation();
  const random = choices.stream(`restore ${node.id}`);
  const store = new SimObjectStore(bucket, { name: 'the restore command', incarnation, random });
  const disk = new SimDisk(node.platter, incarnation, loop);
  const clock = new SimClock(loop, incarnation, node.hardware);
  const home = { disk, dir: node.dataDir };
  const { cluster, group } = node.options;
  const folders = (await listHistories(store, never)).filter(({ place }) => place.group === group);
  const folder = folders.find((each) => each.prefix === prefix);
  assert(folder !== undefined, `the archive does not list the history ${prefix} (C42)`);
  disk.makeDirectory(home.dir);
  const { lastIndex } = await downloadArchive(folder, home, { atMs, signal: never }).catch(
    (error: unknown) => {
      const time = atMs === undefined ? 'its latest entry' : new Date(atMs).toISOString();
      throw new FlotillaError(
        'DATA_CORRUPT',
        `restoring ${prefix} to ${time} fails: ${toError(error).message} (C42)`,
      );
    },
  );
  const histories = folders.map(({ place }) => ({
    ...place,
    url: archiveUrl,
    isOwned: takesOver && place.cluster === cluster,
  }));
  const firstRecord = newHistoryRecord(random, { takesOver, histories });
  const writer = inlineWriter({ disk, clock, syncMs: () => 1 });
  await finishRestore(
    home,
    { cluster, group, name: node.id },
    { firstRecord, lock: noLock, clock, random, writer },
  );
  incarnation.alive = false;
  // A finished restore is durable.
  node.platter.losePower();
  return lastIndex;
}
