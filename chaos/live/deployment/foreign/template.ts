import { FlotillaError } from '../../../../src/errors/flotilla-error.ts';
import { splitAddress } from '../../../../src/net/address.ts';
import type { DeployedBroker } from '../deployment.ts';

/** A broker that fault commands can target. */
export interface TargetBroker extends DeployedBroker {
  /** The value of `{host}`. */
  readonly host: string;
}

const placeholders = ['name', 'host', 'port', 'others'] as const;
type Placeholder = (typeof placeholders)[number];

// Matches `{name}` but not `${name}`, which is a shell variable.
const pattern = /(?<![$\w{])\{([a-z]+)\}/gu;
/** Values that match have no special meaning to a shell, however many times the command is quoted. */
const harmless = /^[\w:][\w.:-]*$/u;

function isPlaceholder(name: string): name is Placeholder {
  return placeholders.some((known) => known === name);
}

/** Returns why a command's placeholders are invalid, or undefined if they are valid. */
export function templateErrorOf(command: string): string | undefined {
  const unknown = [...command.matchAll(pattern)]
    .map(([, name = '']) => name)
    .find((name) => !isPlaceholder(name));
  if (unknown === undefined) return undefined;
  return `unknown placeholder {${unknown}}; expected one of ${placeholders.map((name) => `{${name}}`).join(', ')}`;
}

/** Fills in a command's placeholders for one broker. `{others}` becomes the other brokers' hosts, separated by spaces. */
export function fillIn(command: string, place: TargetBroker, others: readonly TargetBroker[]): string {
  const values: Readonly<Record<Placeholder, string>> = {
    name: place.name,
    host: place.host,
    port: String(splitAddress(place.clientAddress).port),
    others: others.map(({ host }) => host).join(' '),
  };
  return command.replaceAll(pattern, (whole, name: string) => (isPlaceholder(name) ? values[name] : whole));
}

/** @throws FlotillaError CONFIG_INVALID if a shell would not treat the name or host as a plain word */
export function checkPlace({ name, host }: TargetBroker): void {
  for (const value of [name, host]) {
    if (!harmless.test(value))
      throw new FlotillaError(
        'CONFIG_INVALID',
        `"${value}" can't be used in a command; use only letters, digits and . : - _`,
      );
  }
}
