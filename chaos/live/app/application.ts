import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { RelayedConnection, TcpRelays } from '../../host/tcp/relays.ts';
import type { ApplicationReport } from '../../report/application.ts';
import type { Deployment } from '../deployment/deployment.ts';
import { serveKillRequests } from './aimed-kills.ts';
import { addressVariables } from './environment.ts';
import { killAppFault, Service } from './service.ts';
import { UserProcess, type UserProcessOptions } from './user-process.ts';

/** An application may connect only when the test calls it, so the test starts after this time in any case. */
const connectMs = 10_000;
const pollMs = 250;

export interface ApplicationSpec {
  /** The test command and its arguments. */
  readonly command: readonly string[];
  /** The shell command of a service that runs beside the test. */
  readonly app?: string | undefined;
  readonly resources?: string | undefined;
}

interface ApplicationRun {
  readonly profile: { readonly rounds: readonly { readonly needs: readonly string[] }[] };
  readonly outDir: string;
  /** The time limit of the test command. */
  readonly durationMs: number;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/** The user's test command, and the service that it tests. */
export class Application implements AsyncDisposable {
  readonly relays: TcpRelays;
  readonly service: Service | undefined;
  readonly #spec: ApplicationSpec;
  readonly #run: ApplicationRun;
  readonly #env: UserProcessOptions['env'];
  #test: UserProcess | undefined;
  #result: Pick<ApplicationReport, 'outcome' | 'exitCode' | 'summary' | 'tookMs'> | undefined;
  #aimedKills = 0;

  private constructor(
    spec: ApplicationSpec,
    run: ApplicationRun,
    relays: TcpRelays,
    env: UserProcessOptions['env'],
  ) {
    this.#spec = spec;
    this.#run = run;
    this.#env = env;
    this.relays = relays;
    this.service = spec.app === undefined ? undefined : new Service(spec.app, this.#optionsOf('app'));
  }

  /**
   * Applies the resource file, starts the service, and waits until it has connected.
   * @throws FlotillaError USAGE if the service ends first
   */
  static async start(
    spec: ApplicationSpec,
    deployment: Pick<Deployment, 'brokers' | 'nameServers' | 'relays' | 'operate'>,
    run: ApplicationRun,
  ): Promise<Application> {
    const { relays, operate } = deployment;
    if (relays === undefined || operate === undefined)
      throw new Error('an application needs a local cluster behind TCP relays');
    if (spec.resources !== undefined) run.log((await operate('apply', '-f', spec.resources)).trimEnd());
    const scratch = join(run.outDir, 'scratch');
    await mkdir(scratch, { recursive: true });
    const env = { ...(await addressVariables(deployment, relays)), FLOTILLA_SCRATCH_DIR: scratch };
    const application = new Application(spec, run, relays, env);
    await application.#awaitService();
    return application;
  }

  /** Returns the service's connections to the cluster or, without a service, those of the test command. */
  connections(): readonly RelayedConnection[] {
    const ports = (this.service?.current ?? this.#test)?.localPorts();
    return [...this.relays.connections].filter(({ clientPort }) => ports?.has(clientPort) === true);
  }

  /** Runs the test command beside `injectFaults`, whose signal aborts when the command has ended. */
  async test(injectFaults: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal, durationMs, log } = this.#run;
    if (signal.aborted) return;
    await using test = (this.#test = new UserProcess(this.#spec.command, this.#optionsOf('test')));
    const startedAt = performance.now();
    const ended = new AbortController();
    const finish = (
      outcome: ApplicationReport['outcome'],
      text: string,
      exitCode: number | null = null,
    ): void => {
      if (ended.signal.aborted) return;
      ended.abort();
      const tookMs = Math.round(performance.now() - startedAt);
      this.#result = { outcome, exitCode, summary: `the test command ${text}`, tookMs };
      log(this.#result.summary);
      void test[Symbol.asyncDispose]();
    };
    const late = `did not end within ${durationMs / 1000} s and was stopped; raise --duration if it needs more time`;
    const timer = setTimeout(() => finish('failed', late), durationMs);
    signal.addEventListener('abort', () => finish('stopped', 'was interrupted'), { signal: ended.signal });
    const exited = test.ended.then(({ code, text }) => finish(code === 0 ? 'passed' : 'failed', text, code));
    try {
      await injectFaults(ended.signal);
      await exited;
    } finally {
      clearTimeout(timer);
      finish('stopped', 'was stopped, because the cluster or the harness failed');
    }
  }

  /** Kills the service whenever a broker withholds an acknowledgement for that purpose, until the signal aborts. */
  async aimKills(onKill: () => void, signal: AbortSignal): Promise<void> {
    const { service } = this;
    if (service === undefined || !this.#plannedFaults.includes(killAppFault)) return;
    const kill = (): void => {
      // If another fault has just killed the service, its successor gets the redelivery too.
      if (service.kill() === 0) return;
      this.#aimedKills += 1;
      onKill();
    };
    await serveKillRequests(this.#run.outDir, kill, signal);
  }

  report(topics: ApplicationReport['topics'], lag: ApplicationReport['lag']): ApplicationReport {
    const { service } = this;
    return {
      command: this.#spec.command.join(' '),
      ...(this.#result ?? {
        outcome: 'stopped',
        exitCode: null,
        summary: 'the run was interrupted before the test command started',
        tookMs: 0,
      }),
      limitMs: this.#run.durationMs,
      plannedFaults: this.#plannedFaults,
      output: this.#test?.tail ?? [],
      service: service && { kills: service.kills, aimedKills: this.#aimedKills, exits: service.exits },
      topics,
      lag,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.service?.[Symbol.asyncDispose]();
  }

  get #plannedFaults(): readonly string[] {
    return this.#run.profile.rounds.flatMap(({ needs }) => needs);
  }

  #optionsOf(name: string): UserProcessOptions {
    const { outDir, log } = this.#run;
    return {
      env: this.#env,
      logFile: join(outDir, `${name}.log`),
      log: (line) => log(`${name.padEnd(4)} | ${line}`),
    };
  }

  async #awaitService(): Promise<void> {
    if (this.service === undefined) return;
    const { ended } = this.service.current;
    const deadline = performance.now() + connectMs;
    while (this.connections().length === 0 && !this.#run.signal.aborted) {
      if (performance.now() > deadline)
        return this.#run.log(
          `the application has not connected within ${connectMs / 1000} s; starting the test command`,
        );
      const exit = await Promise.race([ended, sleep(pollMs, undefined)]);
      if (exit === undefined) continue;
      await this[Symbol.asyncDispose]();
      throw new FlotillaError(
        'USAGE',
        `the application "${this.#spec.app}" ${exit.text} before the test started; --app needs a command that exists and stays in the foreground`,
      );
    }
  }
}
