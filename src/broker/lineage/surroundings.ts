import { randomUUID } from 'node:crypto';
import { filter, firstValueFrom, timeout } from 'rxjs';
import { ArchiveFolder, listHistories } from '../../commitlog/archive/folder.ts';
import type { BrokerConfig } from '../../config/types.ts';
import { toError } from '../../errors/flotilla-error.ts';
import type { Security } from '../../gateway/access/security.ts';
import { WatchClient } from '../../gateway/view/watch-client.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { objectStores } from '../../object-store/open.ts';
import { systemClock } from '../../runtime/clock.ts';
import { describePeer } from './describe.ts';

const archiveTimeoutMs = 5000;

export interface HistoryState {
  readonly id: string;
  readonly isSuperseded: boolean;
  /** Changes whenever the history's leader rewrites its head. Undefined if the history is superseded or has no head. */
  readonly writtenMs: number | undefined;
}

/** Queries for what others know about a broker's broker group. None of them rejects. */
export interface Surroundings {
  /** Returns the broker group as each responding NameServer lists it. */
  listings(timeoutMs: number): Promise<readonly BrokerGroupInfo[]>;
  peer(address: string, timeoutMs: number): ReturnType<typeof describePeer>;
  /** Returns the broker group's histories at `archive.url`. */
  histories(): Promise<readonly HistoryState[] | Error>;
  /** Asks the leaders of these histories to rewrite their heads even while idle. Returns whether the store accepted the probes. */
  probe(ids: readonly string[]): Promise<boolean>;
}

export function surroundingsOf(config: BrokerConfig, security: Security): Surroundings {
  const { clusterName, group, namesrv } = config;
  // These queries expect failures, which must not appear among the broker's connection problems.
  const dialer = { ...security.namesrvDialer, connections: undefined };
  const listing = async (address: string, timeoutMs: number): Promise<readonly BrokerGroupInfo[]> => {
    await using watch = new WatchClient({ clock: systemClock, addresses: [address], clusterName, dialer });
    const settled = watch.state$.pipe(
      filter(({ isConnecting }) => isConnecting !== true),
      timeout({ first: timeoutMs, with: () => watch.state$ }),
    );
    return (await firstValueFrom(settled)).view.groups.filter(({ name }) => name === group);
  };
  return {
    listings: async (timeoutMs) =>
      (await Promise.all(namesrv.map((each) => listing(each, timeoutMs)))).flat(),
    peer: (address, timeoutMs) => describePeer(address, security.peerDialer.credentials, timeoutMs),
    histories: () => historiesOf(config).catch(toError),
    probe: (ids) => probe(config, ids).catch(() => false),
  };
}

async function probe(
  { archive, clusterName: cluster, group }: BrokerConfig,
  ids: readonly string[],
): Promise<boolean> {
  if (archive?.url === undefined) return false;
  await using store = objectStores(archive.access)(archive.url);
  const signal = AbortSignal.timeout(archiveTimeoutMs);
  for (const id of ids)
    await new ArchiveFolder(store, { cluster, group, id }).writeProbe(randomUUID(), signal);
  return true;
}

async function historiesOf({ archive, clusterName, group }: BrokerConfig): Promise<readonly HistoryState[]> {
  if (archive?.url === undefined) return [];
  await using store = objectStores(archive.access)(archive.url);
  const signal = AbortSignal.timeout(archiveTimeoutMs);
  const states: HistoryState[] = [];
  for (const folder of await listHistories(store, signal, `${clusterName}/${group}/`)) {
    const isSuperseded = (await folder.successor(signal)) !== undefined;
    const writtenMs = isSuperseded ? undefined : await folder.writtenMs('head', signal);
    states.push({ id: folder.place.id, isSuperseded, writtenMs });
  }
  return states;
}
