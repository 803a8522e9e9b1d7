import { resolveBrokerConfig } from '../../config/broker-config.ts';
import { brokerKeys, namesrvKeys, type KeyTable } from '../../config/keys.ts';
import { envName } from '../../config/layers.ts';
import { resolveNamesrvConfig } from '../../config/namesrv-config.ts';
import { resolve, settingsOf, type Sources } from '../../config/resolve.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { note, printList, type OutputOptions } from '../shared/format.ts';

interface ConfigOptions {
  readonly config?: string | undefined;
  readonly set?: readonly string[] | undefined;
}

interface ConfigRow {
  readonly key: string;
  readonly value: string | null;
  readonly origin: string;
  readonly env: string;
}

function sourcesOf(options: ConfigOptions): Sources {
  return {
    file: options.config,
    env: process.env,
    sets: options.set ?? [],
    onWarning: (warning) => note(`warning: ${warning}`),
  };
}

export function tableOf(kind: string): KeyTable {
  if (kind === 'broker') return brokerKeys;
  if (kind === 'namesrv') return namesrvKeys;
  throw new FlotillaError('USAGE', `unknown process "${kind}", expected broker or namesrv`);
}

/**
 * Prints every configuration key with its value and origin, including unset keys. A required key without a value is marked as
 * missing.
 */
export function printConfig(kind: string, options: ConfigOptions & OutputOptions): void {
  const table = tableOf(kind);
  const optional = Object.fromEntries(
    Object.entries(table).map(([name, key]) => [name, { ...key, required: false }]),
  );
  const resolved = resolve(optional, sourcesOf(options));
  const rows = settingsOf(table, resolved).map(({ key, value = null, origin }): ConfigRow => ({
    key,
    value,
    origin,
    env: envName(key),
  }));
  printList(options, {
    rows,
    columns: [
      { header: 'key', cell: (row) => row.key },
      { header: 'value', isProse: true, cell: (row) => row.value ?? '' },
      { header: 'origin', cell: (row) => row.origin },
      { header: 'environment', cell: (row) => row.env },
    ],
    name: (row) => row.key,
  });
}

export async function validateConfig(
  kind: string,
  options: ConfigOptions & { readonly keysOnly: boolean },
): Promise<void> {
  tableOf(kind);
  const broker = kind === 'broker' ? resolveBrokerConfig(sourcesOf(options)) : undefined;
  const { listen, adminListen, security } = broker ?? resolveNamesrvConfig(sourcesOf(options));
  if (!options.keysOnly) {
    const { checkAddresses, checkDataDir, checkSecurity, peerCertificateWarnings } =
      await import('./host-checks.ts');
    await checkSecurity(security);
    await checkAddresses({ listen, peerListen: broker?.peerListen, adminListen });
    if (broker !== undefined) {
      checkDataDir(broker);
      for (const warning of peerCertificateWarnings(broker)) note(`warning: ${warning}`);
    }
  }
  note(`the configuration of the ${kind} is valid`);
}
