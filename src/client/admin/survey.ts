import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import { absentMembers, type BrokerGroupInfo } from '../../model/cluster.ts';
import type { AdminClient } from './admin-client.ts';
import type { QueryBroker } from './facts.ts';
import type { MissingPart } from './types/inventory.ts';

interface Server {
  readonly name: string;
  readonly clientAddress: string;
}

/** Queries several servers, and collects the servers that fail. */
export class Survey {
  readonly #ask: QueryBroker;
  readonly #missing: MissingPart[] = [];

  constructor(ask: QueryBroker) {
    this.#ask = ask;
  }

  /** The servers that have failed so far, sorted by name. */
  get missing(): readonly MissingPart[] {
    return this.#missing.toSorted((a, b) => a.name.localeCompare(b.name));
  }

  /**
   * Returns a server's response, or undefined if the server fails.
   * @throws FlotillaError FORBIDDEN or UNAUTHORIZED, because the other servers would refuse the caller too
   */
  async of<T extends object>(
    { name, clientAddress }: Server,
    query: (server: AdminClient) => Promise<T>,
  ): Promise<T | undefined> {
    const result = await this.#ask(clientAddress, (server) => query(server).catch(asFlotillaError));
    if (result !== undefined && !(result instanceof FlotillaError)) return result;
    if (result?.code === 'FORBIDDEN' || result?.code === 'UNAUTHORIZED') throw result;
    this.#missing.push({ name, code: result?.code ?? 'UNREACHABLE', reason: reasonOf(result) });
    return undefined;
  }

  /** Returns a broker group's brokers. Members that have no known address count as missing. */
  brokersOf(group: BrokerGroupInfo): BrokerGroupInfo['brokers'] {
    for (const name of absentMembers(group))
      this.#missing.push({ name, code: 'UNREACHABLE', reason: 'is not registered with a NameServer' });
    return group.brokers;
  }
}

function reasonOf(error: FlotillaError | undefined): string {
  if (error === undefined || error.code === 'UNREACHABLE') return 'did not respond';
  return error.code === 'UNSUPPORTED'
    ? 'runs an older release that does not support this request'
    : `failed (${error.message})`;
}

/** Formats missing parts as one clause, such as `broker-2 did not respond`. */
export function missingText(missing: readonly MissingPart[]): string {
  return missing.map(({ name, reason }) => `${name} ${reason}`).join('; ');
}

/** @throws FlotillaError NO_LEADER if no broker is known, because an empty result would then be misleading */
export function requireGroups(groups: readonly BrokerGroupInfo[]): void {
  if (groups.length === 0) throw new FlotillaError('NO_LEADER', 'no brokers have registered yet');
}
