import type { Level, Logger } from 'pino';

/** A line of a worker's log, which names its level and has no time. */
interface Line {
  readonly level: Level;
  readonly msg?: string;
}

const parse: (text: string) => Line = JSON.parse;

/** Writes a worker's line to one of the core's loggers, so that the broker has one log. */
export function relayLine(logger: Logger, line: string, extra: object): void {
  const { level, msg, ...fields } = parse(line);
  logger[level]({ ...fields, ...extra }, msg);
}
