// Needs real processes, because the checks read the process table. Small scripts stand in for the broker and its worker.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { pauseWorkers } from '../../chaos/host/process/worker-faults.ts';
import { isWorker, workersOf } from '../../chaos/host/process/workers.ts';
import { LocalWorkers } from '../../chaos/live/deployment/local-workers.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';
import { StubProcess } from './host/stub-process.ts';

/** Starts a worker that does not notice the end of its broker, and prints its id. This script must not contain the worker's path. */
const broker = `
  const args = ['--eval', 'setTimeout(() => {}, 60_000)', ['broker/workers', 'worker/main.js'].join('/')];
  console.log(String(child_process.spawn(process.execPath, args, { stdio: 'ignore' }).pid));
`;

(process.platform === 'linux' ? test : test.skip)(
  'a run notices a worker that is missing, has ended without a fault, or has outlived its broker',
  async (t) => {
    const workers = new LocalWorkers(1);
    t.teardown(() => workers[Symbol.dispose]());
    const stub = await StubProcess.run(t, 'b', {
      command: [process.execPath, '--eval', broker],
      env: workers.env,
    });
    const pid = Number(stub.lines[0]);
    const logFile = join(tempDir(t), 'b.log');
    const log = (fields: object): void => appendFileSync(logFile, `${JSON.stringify(fields)}\n`);
    const verify = (...faults: string[]): Promise<void> =>
      workers.verify(
        () => [{ name: 'b', pid: stub.pid, running: stub.pid !== undefined, logFile }],
        0,
        faults,
      );
    writeFileSync(logFile, '');
    t.deepEqual(workersOf(stub.pid ?? 0), [pid]);
    await t.throwsAsync(verify(), { message: /b has 0 of 1 gateway workers/ });
    log({ workerPid: pid, msg: 'gateway worker started' });
    await verify();

    const msg = 'a gateway worker ended';
    log({ cause: 'SIGKILL', msg });
    await verify('kill-worker');
    await verify();
    log({ cause: 'SIGKILL', msg });
    await t.throwsAsync(verify('kill'), { code: 'CHECK_FAILED' });
    log({ cause: 'spawn EBUSY', msg });
    await verify();
    log({ cause: 'exit code 1', msg });
    await t.throwsAsync(verify('kill-worker'), { code: 'CHECK_FAILED' });

    const pause = await pauseWorkers(stub, (pids) => pids).inject();
    t.like(await pause.effect(), { effective: true });
    await pause.heal();
    t.like(await pause.effect(), { effective: false });

    await stub.kill();
    await t.throwsAsync(verify(), { message: new RegExp(`worker ${pid} has outlived its broker`) });
    workers[Symbol.dispose]();
    await within(10_000, () => !isWorker(pid), 'the run removes the worker');
    await verify();
  },
);
