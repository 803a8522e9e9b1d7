/** How long the lookup of a name takes, and whether it then fails. */
export interface Lookup {
  readonly ms: number;
  readonly fails?: boolean;
}

/** The slow infrastructure that every server of a run simulates. An omitted field means normal speed. */
export interface Conditions {
  /** The minimum duration of a sync, in ms. */
  readonly syncMs?: number;
  /** The write throughput of each disk. */
  readonly diskBytesPerSecond?: number;
  /** The share of one core that each process of a broker may use. */
  readonly cpuShare?: number;
  /** The lookups by broker name. The key `*` applies to all other brokers. */
  readonly lookups?: Readonly<Record<string, Lookup>>;
}

export type Resource = 'disk' | 'cpu' | 'dns';

/** The domain of the brokers' names. `.test` is reserved, so these names exist in no real DNS. */
export const domain = 'chaos.test';

/** Returns a broker's host name. It contains the IPv4 address, so that the simulated resolver needs no table. */
export function hostNameOf(broker: string, address: string): string {
  return `${broker}--${address.replaceAll('.', '-')}.${domain}`;
}

/** Reverses `hostNameOf`. Returns undefined for any other host. */
export function parseHostName(host: string): { broker: string; address: string } | undefined {
  if (!host.endsWith(`.${domain}`)) return undefined;
  const [broker = '', address = ''] = host.slice(0, -domain.length - 1).split('--');
  return { broker, address: address.replaceAll('-', '.') };
}
