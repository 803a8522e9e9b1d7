import { Session } from 'node:inspector/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Download } from '../download.ts';
import type { OwnProcess, Visitor } from '../visit.ts';

/** The maximum duration of a profile. It must be shorter than the idle timeout of the admin port. */
const secondsMax = 15;

/** Whether a profile is being recorded. The flag is global because a process has only one profiler. */
let isRunning = false;

/** Records a CPU profile of this process. Profiling adds a few percent of overhead, so it is restricted to administrators. */
export async function takeCpuProfile(
  { name }: Pick<OwnProcess, 'name'>,
  { isAdministrator }: Pick<Visitor, 'isAdministrator'>,
  form: URLSearchParams,
): Promise<Download> {
  if (!isAdministrator)
    throw new FlotillaError('FORBIDDEN', 'only administrators may take a CPU profile of this process');
  const seconds = Number(form.get('seconds'));
  if (!(seconds > 0 && seconds <= secondsMax))
    throw new FlotillaError(
      'USAGE',
      `the duration of a CPU profile must be more than 0 and at most ${secondsMax} seconds`,
    );
  if (isRunning)
    throw new FlotillaError(
      'CHANGE_PENDING',
      'a CPU profile of this process is already running; retry when it ends',
    );
  isRunning = true;
  const session = new Session();
  try {
    session.connect();
    await session.post('Profiler.enable');
    await session.post('Profiler.start');
    await sleep(seconds * 1000, undefined, { ref: false });
    const { profile } = await session.post('Profiler.stop');
    const fileName = `${name.replace(/[^\w.-]+/g, '-')}.cpuprofile`;
    return { fileName, type: 'application/json', body: JSON.stringify(profile) };
  } finally {
    session.disconnect();
    isRunning = false;
  }
}
