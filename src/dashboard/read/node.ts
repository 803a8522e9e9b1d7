import { z } from 'zod';
import { runChecks } from '../../metrics/health.ts';
import type { LogLine, NodePicture, Reading } from '../model.ts';
import type { OwnProcess, Visitor } from '../visit.ts';

/** Reads the health checks, metrics, configuration and log lines of the process that serves the dashboard. */
export async function readNode(
  { name, checks, settings, metrics, logLines }: OwnProcess,
  { isAdministrator }: Visitor,
): Promise<NodePicture> {
  const { live, startup, ready } = checks;
  // Labels contain the names of all users' topics and consumer groups.
  const readings = readingsIn(await metrics()).filter(({ labels }) => isAdministrator || labels === '');
  return {
    name,
    checks: runChecks([...live, ...startup, ...ready]).checks,
    readings,
    settings: isAdministrator ? settings() : undefined,
    logLines: isAdministrator
      ? logLines?.()
          .map((one) => readLogLine(one, name))
          .toReversed()
      : undefined,
  };
}

const logLine = z.looseObject({ level: z.number(), time: z.number(), msg: z.string().default('') });
const levels: Readonly<Record<number, string>> = {
  10: 'trace',
  20: 'debug',
  30: 'info',
  40: 'warning',
  50: 'error',
  60: 'fatal',
};

/**
 * Parses a JSON log line.
 * @param name the process name, which is omitted from the details because every line contains it
 */
function readLogLine(json: string, name: string): LogLine {
  const { level, time, msg, ...others } = logLine.parse(JSON.parse(json));
  const own = Object.entries(others).filter(([key, value]) => key !== 'namesrv' && value !== name);
  const details = own.length === 0 ? '' : JSON.stringify(Object.fromEntries(own));
  return { atMs: time, level: levels[level] ?? String(level), message: msg, details };
}

const line = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)$/;

/** Parses metrics in the Prometheus text format into one `Reading` per series. */
function readingsIn(text: string): readonly Reading[] {
  return text.split('\n').flatMap((one) => {
    const [, name, labels = '', value] = line.exec(one) ?? [];
    return name === undefined ? [] : [{ name, labels, value: Number(value) }];
  });
}
