/** The structured fields of a log line. `level`, `time` and `msg` are not allowed, because the logger sets them itself. */
interface LogFields {
  readonly level?: never;
  readonly time?: never;
  readonly msg?: never;
  readonly [field: string]: unknown;
}

/** The subset of a pino logger that the CommitLog uses to report rare events. */
export interface LogSink {
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
}

const ignore = (): void => undefined;
export const silentSink: LogSink = { info: ignore, warn: ignore, error: ignore };
