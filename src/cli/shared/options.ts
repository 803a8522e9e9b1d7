import { InvalidArgumentError, Option, type Command } from 'commander';
import { longestTimeoutMs } from '../../net/grpc-deadline.ts';
import { ambiguityWarning, amountPerSecond, parseDuration } from '../../model/unit-syntax.ts';

/** Adds the options of commands that print data. */
export function withOutput<T extends Command>(command: T, formats = 'table, json, yaml, csv or name'): T {
  return command.option('-o, --output <format>', formats, 'table').option('--json', 'same as -o json', false);
}

/** How a command secures its connections and authenticates. Every string is the path of a file. */
export interface SecurityOptions {
  readonly credentials?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly certKey?: string | undefined;
  readonly allowPlaintextTokens?: boolean | undefined;
}

export interface ClusterOptions extends SecurityOptions {
  readonly namesrv?: readonly string[] | undefined;
  /** The name of the context (saved connection settings) to use. It overrides the environment variables and the current context. */
  readonly context?: string | undefined;
  readonly timeout: number;
}

export const connectionHeading = 'Connection options:';

/**
 * Adds the options of commands that connect to a cluster.
 * @param omitted the flags that do not apply to the command
 */
export function withCluster<T extends Command>(command: T, omitted: readonly string[] = []): T {
  const options = [
    new Option(
      '--namesrv <host:port>',
      'NameServers or brokers, comma-separated or repeated (default: FLOTILLA_NAMESRV, then the current context, then 127.0.0.1:9876)',
    ).argParser(collect),
    new Option(
      '--context <name>',
      "context to use for this command; if you pass --namesrv without --context, no context's CA or credentials are used",
    ),
    timerOption('--timeout <duration>', 'request timeout, including retries', '10s'),
    new Option(
      '--credentials <file>',
      "file containing ACCESS_KEY:SECRET_KEY (default: FLOTILLA_CREDENTIALS_FILE, then the context's credentials, then the token of `flotilla login`, then no authentication)",
    ),
    new Option(
      '--token-file <file>',
      "file containing a token, which is read again when it changes (default: FLOTILLA_TOKEN_FILE, then the context's)",
    ),
    new Option(
      '--cert <file>',
      "use TLS and present the client certificate in this PEM file (default: FLOTILLA_CERT_FILE, then the context's)",
    ),
    new Option(
      '--cert-key <file>',
      "PEM file containing the private key of --cert (default: FLOTILLA_CERT_KEY_FILE, then the context's)",
    ),
    new Option(
      '--ca <file>',
      "use TLS and trust the CA certificates in this PEM file (default: FLOTILLA_CA_FILE, then the context's CA, then plaintext)",
    ),
    new Option(
      '--allow-plaintext-tokens',
      "send a token to other machines without TLS (default: FLOTILLA_ALLOW_PLAINTEXT_TOKENS=true, then the context's setting)",
    ),
  ];
  for (const option of options)
    if (!omitted.includes(option.long ?? '')) command.addOption(option.helpGroup(connectionHeading));
  return command;
}

/** Adds the options of commands that operate on one broker group. */
export function withBrokerGroup<T extends Command>(command: T): T {
  return withOutput(withCluster(command)).option(
    '--group <name>',
    'broker group; required only if the cluster has several',
  );
}

/** Collects the values of an option that may be repeated. */
export function collect(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, value];
}

/** Warns if a value that was accepted contains a number such as 1.500. It is not an error, because a script may write a fraction that way. */
export function warnOfAmbiguity(text: string): void {
  const warning = ambiguityWarning(text);
  if (warning !== undefined) process.stderr.write(`warning: ${JSON.stringify(text)}: ${warning}\n`);
}

export function readDuration(text: string): number {
  const value = parseDuration(text);
  if (value === undefined || value === 0)
    throw new InvalidArgumentError('expected a duration such as 10s or 500ms');
  warnOfAmbiguity(text);
  return value;
}

/** Creates an option that accepts a duration such as `10s` and converts it to milliseconds. */
export function durationOption(flags: string, description: string, fallback?: string): Option {
  const option = new Option(flags, description).argParser(readDuration);
  return fallback === undefined ? option : option.default(readDuration(fallback), fallback);
}

/** Like `durationOption`, for a duration that sets a timer or a gRPC deadline. A longer one than they support counts as 24 days. */
export function timerOption(flags: string, description: string, fallback?: string): Option {
  return durationOption(flags, description, fallback).argParser((text) =>
    Math.min(readDuration(text), longestTimeoutMs),
  );
}

export function wholeNumber(least: number, most: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^\d+$/.test(text) && value >= least && value <= most) return value;
    throw new InvalidArgumentError(`expected a whole number from ${least} to ${most}`);
  };
}

export const positiveNumber: (text: string) => number = wholeNumber(1, 1_000_000_000);

/** Returns a parser for a number of messages per second, such as `100` or `100/s`. */
export function perSecond(parseAmount: (text: string) => number = positiveNumber): (text: string) => number {
  return (text) => parseAmount(amountPerSecond(text));
}
