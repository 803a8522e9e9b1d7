import { setMaxListeners } from 'node:events';
import type { Admin } from '../../../src/client/index.ts';
import { ResourceStack } from '../../../src/lifecycle/resource-stack.ts';
import type { InjectedFault } from '../../host/fault.ts';
import type { DeployedBroker } from '../deployment/deployment.ts';
import { applicationBrokers } from '../deployment/local-security.ts';
import { remoteSite } from '../deployment/local-sites.ts';
import { beginFault, settleMs, type Round, type RoundContext } from '../round.ts';
import { awaitRecovery } from '../rounds/inject-and-heal.ts';
import { waitForLeader } from '../watch/leadership.ts';
import { connectTo } from '../workloads/tenants/tenant.ts';
import { ServiceWatch } from './service-watch.ts';
import { protocolServices, sdkServices, type Service } from './services.ts';

/** The context in which an overload is prepared. */
export interface Scene extends RoundContext {
  /** The voters of the targeted broker group, as an application sees them. */
  readonly brokers: readonly DeployedBroker[];
  readonly leader: DeployedBroker;
  /** A quiet topic in that broker group. Topics and consumer groups whose names start with its name are deleted after the round. */
  readonly topic: string;
  readonly createTopic: (name: string) => Promise<void>;
  /** Released when the services have resumed. */
  readonly resources: ResourceStack;
  /** Aborted just before that. */
  readonly signal: AbortSignal;
}

export interface Overload {
  /** The fault's own clients. They may fail during the fault, but must resume after it. @default none */
  readonly services?: readonly Service[];
  inject(): Promise<InjectedFault>;
}

interface Declaration extends Pick<Round, 'name' | 'family'>, Partial<Pick<Round, 'needs' | 'brokersMin'>> {
  readonly seconds: number;
  /** The time within which other clients must be served during the fault. @default they may fail */
  readonly servesWithinMs?: number;
}

/** Creates a round that calls every service during a fault and after it, for C67. */
export function overloadRound(declaration: Declaration, prepare: (scene: Scene) => Promise<Overload>): Round {
  const { seconds: _seconds, servesWithinMs: _servesWithinMs, ...round } = declaration;
  return {
    needs: [],
    ...round,
    async run(context) {
      const topic = `tenant-service-${context.random.below(2 ** 32).toString(36)}`;
      const evidence = await withScene(context, topic, async (scene) =>
        observe(scene, declaration, await prepare(scene)),
      );
      context.log(`${round.name}: ${evidence}; ${await awaitRecovery(context)}`);
      await using operator = connectTo(context.deployment.brokers);
      await deleteResources(operator.admin, topic);
    },
  };
}

async function withScene(
  context: RoundContext,
  topic: string,
  use: (scene: Scene) => Promise<string>,
): Promise<string> {
  const { deployment, probe } = context;
  const { name: leaderName, group } = await waitForLeader(probe, { timeoutMs: settleMs });
  const brokers = applicationBrokers(deployment).filter(
    ({ name }) => probe.names.includes(name) && deployment.sites?.siteOf(name) !== remoteSite,
  );
  const leader = brokers.find(({ name }) => name === leaderName);
  if (leader === undefined) throw new Error(`the deployment has no voter ${leaderName}`);
  const createTopic = async (name: string): Promise<void> =>
    deployment.createTopic({ name, type: 'MIXED', queues: 1 }, group);
  await createTopic(topic);
  await using resources = new ResourceStack();
  const ended = new AbortController();
  setMaxListeners(0, ended.signal);
  try {
    return await use({ ...context, brokers, leader, topic, createTopic, resources, signal: ended.signal });
  } finally {
    ended.abort();
  }
}

/** @returns the fault's evidence */
async function observe(scene: Scene, declaration: Declaration, overload: Overload): Promise<string> {
  const { brokers, deployment, probe, recorder, resources, topic } = scene;
  const flotilla = connectTo(brokers);
  resources.defer(async () => flotilla.close({ drainMs: 0 }));
  const bystanders = [...sdkServices(flotilla, topic), ...(await protocolServices(topic))];
  const { services: own = [] } = overload;
  const isRunning = ({ name }: DeployedBroker): boolean =>
    deployment.cluster?.brokers.find((each) => each.name === name)?.running === true;
  const watch = new ServiceWatch(recorder, declaration.name, () => brokers.filter(isRunning));
  await watch.before([...bystanders, ...own]);

  const { term: termBefore } = await waitForLeader(probe, { timeoutMs: settleMs });
  const nemesis = beginFault(scene, { ...declaration, hits: brokers.map(({ name }) => name) });
  const injected = await overload.inject();
  let effect;
  try {
    await watch.during(bystanders, declaration.seconds, declaration.servesWithinMs);
    effect = await injected.effect();
  } finally {
    await injected.heal();
  }
  await watch.after([...bystanders, ...own]);
  const { term: termAfter } = await waitForLeader(probe, { timeoutMs: settleMs });
  nemesis.ok({ ...effect, termBefore, termAfter });
  return `${effect.effective ? '' : 'NO EFFECT, '}${effect.evidence}; the term rose by ${termAfter - termBefore}`;
}

async function deleteResources(admin: Admin, prefix: string): Promise<void> {
  for (const { group } of await admin.groups()) if (group.startsWith(prefix)) await admin.deleteGroup(group);
  for (const { name } of await admin.topics()) if (name.startsWith(prefix)) await admin.deleteTopic(name);
}
