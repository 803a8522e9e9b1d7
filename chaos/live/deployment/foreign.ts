import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { waitUntilHealthy } from '../watch/convergence.ts';
import { Probe } from '../watch/probe.ts';
import { recoveryMs } from '../round.ts';
import { waitFor, WaitError } from '../../host/wait.ts';
import type { DeployedBroker, FaultTargets, Deployment, FaultBuilder, NewTopic } from './deployment.ts';
import { CommandLine } from './foreign/command-line.ts';
import { commandFault, isSilencing } from './foreign/command-fault.ts';
import { Repairs } from './foreign/repairs.ts';
import type { FaultCommands, TargetFile } from './foreign/target-file.ts';
import { fillIn, type TargetBroker } from './foreign/template.ts';

const readyEveryMs = 100;

interface ForeignDeploymentOptions {
  /** Every broker of the broker group. */
  readonly places: readonly TargetBroker[];
  /** An admin client for the whole cluster. */
  readonly admin: AdminClient;
  readonly target: Pick<TargetFile, 'faults' | 'folder' | 'timeout'>;
  /** The directory for command output, with one file per broker. */
  readonly outDir: string;
  readonly log: (line: string) => void;
}

/** An existing cluster that other clients also use. The commands in a target file inject and heal its faults. */
export class ForeignDeployment implements Deployment {
  readonly brokers: readonly DeployedBroker[];
  readonly isShared = true;
  readonly unmeasuredFaults: readonly string[];
  readonly faults: ReadonlyMap<string, FaultBuilder>;
  readonly #admin: AdminClient;
  readonly #places: ReadonlyMap<string, TargetBroker>;
  readonly #commands: ReadonlyMap<string, CommandLine>;
  readonly #repairs = new Repairs();
  readonly #probe: Probe;
  readonly #log: (line: string) => void;
  #ended: Promise<void> | undefined;

  private constructor({ places, admin, target, outDir, log }: ForeignDeploymentOptions) {
    const { folder, timeout: timeoutMs, faults } = target;
    this.brokers = places;
    this.#admin = admin;
    this.#places = new Map(places.map((place) => [place.name, place]));
    this.#commands = new Map(
      places.map(({ name }) => [
        name,
        new CommandLine({ folder, timeoutMs, logFile: join(outDir, `${name}.commands.log`) }),
      ]),
    );
    this.#probe = new Probe(places);
    this.#log = log;
    this.unmeasuredFaults = Object.entries(faults)
      .filter(([name, { check }]) => check === undefined && !isSilencing(name))
      .map(([name]) => name);
    this.faults = new Map(
      Object.entries(faults).map(([name, commands]) => [
        name,
        (targets) => this.#fault(name, commands, targets),
      ]),
    );
  }

  static async open(options: ForeignDeploymentOptions): Promise<ForeignDeployment> {
    await mkdir(options.outDir, { recursive: true });
    return new ForeignDeployment(options);
  }

  async createTopic({ name, type, queues }: NewTopic): Promise<void> {
    await this.#admin.createTopic({ name, type, queues, permission: 'READ_WRITE' });
  }

  async restore(): Promise<void> {
    await this.#repairs.makeAll();
  }

  async ready({ name, timeoutMs }: { readonly name?: string; readonly timeoutMs: number }): Promise<void> {
    const names = name === undefined ? this.#probe.names : [name];
    await Promise.all(
      names.map(async (each) =>
        waitFor(`readiness of ${each}`, async () => (await this.#probe.status(each))?.ready === true, {
          timeoutMs,
          everyMs: readyEveryMs,
        }),
      ),
    );
  }

  async stopForDisks(): Promise<undefined> {
    return undefined;
  }

  /** Logs every fault that was not healed, with the command that heals it. */
  nameWhatIsBroken(): void {
    for (const { fault, broker, command } of this.#repairs.open)
      this.#log(`NOT HEALED: ${fault} of ${broker}; run manually: ${command}`);
  }

  /** Heals all faults and logs those that cannot be healed. No fault can be injected afterwards. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended ??= this.#end();
    return this.#ended;
  }

  async #end(): Promise<void> {
    this.#repairs.close();
    // Failed repairs stay open and are logged below.
    await this.restore().catch(() => undefined);
    this.nameWhatIsBroken();
    try {
      await waitUntilHealthy(this.#probe, { timeoutMs: this.#repairs.open.length === 0 ? recoveryMs : 0 });
    } catch (error) {
      if (!(error instanceof WaitError)) throw error;
      this.#log(`THE CLUSTER IS NOT HEALTHY: ${error.message}`);
    } finally {
      this.#probe[Symbol.dispose]();
    }
  }

  #fault(
    name: string,
    { inject, heal, check }: FaultCommands,
    { victim }: FaultTargets,
  ): ReturnType<FaultBuilder> {
    const [place, commands] = [this.#places.get(victim), this.#commands.get(victim)];
    if (place === undefined || commands === undefined) throw new Error(`no broker ${victim}`);
    const rest = [...this.#places.values()].filter((each) => each !== place);
    const fill = (command: string): string => fillIn(command, place, rest);
    return commandFault(
      {
        name,
        broker: place,
        inject: fill(inject),
        heal: fill(heal),
        check: check === undefined ? undefined : fill(check),
      },
      { commands, repairs: this.#repairs, probe: this.#probe },
    );
  }
}
