import { setTimeout as sleep } from 'node:timers/promises';
import { FlotillaError } from '../../../../src/errors/flotilla-error.ts';
import { AdminClient } from '../../../../src/client/admin/admin-client.ts';
import { plainDialer } from '../../../../src/net/dialer.ts';
import { HostError } from '../../../host/exec.ts';
import type { FaultEffect, Fault } from '../../../host/fault.ts';
import type { Probe } from '../../watch/probe.ts';
import type { DeployedBroker } from '../deployment.ts';
import type { CommandLine } from './command-line.ts';
import type { Repair, Repairs } from './repairs.ts';
import { silencingFaults } from './target-file.ts';

/** A broker that does not respond within this time is considered down, not just busy. */
const silenceMs = 3_000;
/** How long a fault may take to have an effect after its command exits. */
const silentWithinMs = 5_000;
const pollEveryMs = 50;

/** The commands of a fault, filled in for one broker. */
interface CommandFault {
  readonly name: string;
  readonly broker: DeployedBroker;
  readonly inject: string;
  readonly heal: string;
  readonly check: string | undefined;
}

interface Tools {
  readonly commands: CommandLine;
  readonly repairs: Repairs;
  readonly probe: Probe;
}

/** Creates a fault that is injected and healed by commands from a target file. */
export function commandFault(fault: CommandFault, { commands, repairs, probe }: Tools): Fault {
  const { name, broker, inject, heal, check } = fault;
  const repair: Repair = {
    fault: name,
    broker: broker.name,
    command: heal,
    run: async () => commands.run(heal),
    // A broker that responds is neither dead nor paused, but it may still be isolated from its peers.
    isGone: async () =>
      isSilencing(name) && name !== 'isolate' && (await probe.status(broker.name)) !== undefined,
  };
  return {
    name,
    async inject() {
      repairs.enter(repair);
      try {
        await commands.run(inject);
      } catch (error) {
        // Report the injection error. If healing also fails, it is retried at the end of the run.
        await repairs.make(repair).catch(() => undefined);
        throw error;
      }
      return {
        effect: async () => (isSilencing(name) ? silenceOf(broker) : effectByCheck(commands, check)),
        heal: async () => repairs.make(repair),
      };
    },
  };
}

export function isSilencing(fault: string): boolean {
  return silencingFaults.some((known) => known === fault);
}

/** Checks that the broker has stopped responding. Uses a new connection, because the fault may not affect existing ones. */
async function silenceOf({
  name,
  clientAddress,
  dialer = plainDialer,
}: DeployedBroker): Promise<FaultEffect> {
  const startedAt = performance.now();
  while (performance.now() - startedAt < silentWithinMs) {
    using admin = new AdminClient({ addresses: [clientAddress], timeoutMs: silenceMs, dialer });
    const end = await admin.brokerStatus().catch((error: unknown) => error);
    if (end instanceof FlotillaError && end.code === 'UNREACHABLE')
      return { effective: true, evidence: `${name} does not respond` };
    await sleep(pollEveryMs);
  }
  return { effective: false, evidence: `${name} still responds` };
}

async function effectByCheck(commands: CommandLine, check: string | undefined): Promise<FaultEffect> {
  if (check === undefined) return { effective: false, evidence: 'the fault has no check command' };
  try {
    await commands.run(check);
    return { effective: true, evidence: 'the check command succeeded' };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { effective: false, evidence: error.message };
  }
}
