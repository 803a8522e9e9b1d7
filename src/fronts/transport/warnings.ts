import type { GatewayLogger } from '../../gateway/api.ts';

const warnEveryMs = 10_000;

/** `kind` must come from a bounded set, such as the error codes. */
export type Warn = (kind: string, fields: object) => void;

/** Logs each kind of warning at most once in 10 seconds, so that a client in a reconnect loop cannot flood the log. */
export function throttledWarnings(logger: GatewayLogger, message: string): Warn {
  const warnedAtMs = new Map<string, number>();
  return (kind, fields) => {
    const nowMs = performance.now();
    if (nowMs - (warnedAtMs.get(kind) ?? -Infinity) < warnEveryMs) return;
    warnedAtMs.set(kind, nowMs);
    logger.warn(fields, message);
  };
}
