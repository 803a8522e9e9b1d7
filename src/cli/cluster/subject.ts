import { homeOf } from '../../client/admin/cluster-findings.ts';
import { brokersOf } from '../../client/admin/findings.ts';
import { factsOf } from '../../client/admin/facts.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { didYouMean } from '../../errors/nearest.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { askerOf } from './ask-broker.ts';
import type { BrokerGroupOptions } from './broker-group.ts';

/** The broker or broker group that a command operates on. */
interface Subject {
  readonly kind: 'broker' | 'group';
  readonly name: string;
}

/**
 * Determines whether a name on the command line refers to a broker or to a broker group. The prefix `broker:` or `group:` selects
 * the kind explicitly.
 * @throws FlotillaError MEMBER_NOT_FOUND, or USAGE if the name is ambiguous or the broker group has left the cluster
 */
export async function subjectOf(text: string, options: BrokerGroupOptions): Promise<Subject> {
  for (const kind of ['broker', 'group'] as const)
    if (text.startsWith(`${kind}:`)) return { kind, name: text.slice(kind.length + 1) };
  // With --group, the name refers to a broker in that broker group.
  if (options.group !== undefined) return { kind: 'broker', name: text };
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  const names = groups.map(({ name }) => name);
  const isGroup = names.includes(text);
  const isRegistered = groups.some(({ brokers }) => brokers.some(({ name }) => name === text));
  if (!isGroup && isRegistered) return { kind: 'broker', name: text };
  if (!isGroup && hasLeft(groups, text))
    throw new FlotillaError('USAGE', `broker group "${text}" has left the cluster`);
  const facts = await Promise.all(groups.map((group) => factsOf(group, askerOf(options))));
  const members = facts.flatMap(brokersOf);
  const isBroker = members.includes(text);
  if (isGroup && isBroker) {
    const next = `specify group:${text} or broker:${text}`;
    throw new FlotillaError('USAGE', `"${text}" names both a broker group and a broker: ${next}`);
  }
  if (isGroup) return { kind: 'group', name: text };
  if (isBroker) return { kind: 'broker', name: text };
  throw unknownName(text, [...names, ...members]);
}

function unknownName(name: string, known: readonly string[]): FlotillaError {
  const hint = didYouMean(name, known) || '; `flotilla cluster status` lists them';
  return new FlotillaError('MEMBER_NOT_FOUND', `no broker or broker group "${name}" is known${hint}`);
}

/**
 * Infers the --group option from broker names. Finds the first name in `brokers` that exists in the cluster, and sets `group` to
 * that broker's group. Returns the options unchanged if --group was given or the cluster has only one broker group.
 */
export async function inGroupOf<T extends BrokerGroupOptions>(
  brokers: readonly [string, ...string[]],
  options: T,
): Promise<T> {
  if (options.group !== undefined) return options;
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  return groups.length <= 1 ? options : { ...options, group: await groupOf(brokers, groups, options) };
}

/**
 * Finds the first broker in `brokers` that exists in the cluster, and returns the name of its broker group.
 * @throws FlotillaError MEMBER_NOT_FOUND, or INVALID_ARGUMENT if several broker groups have a broker with that name
 */
export async function groupOf(
  brokers: readonly [string, ...string[]],
  groups: readonly BrokerGroupInfo[],
  options: BrokerGroupOptions,
): Promise<string> {
  const facts = await Promise.all(groups.map((group) => factsOf(group, askerOf(options))));
  const known = new Set(facts.flatMap(brokersOf));
  return homeOf(facts, brokers.find((name) => known.has(name)) ?? brokers[0]).group.name;
}

/**
 * Whether `name` is a broker group that has left the cluster. Such a group is recognizable because the placements of its former
 * topics still list its name.
 */
function hasLeft(groups: readonly BrokerGroupInfo[], name: string): boolean {
  return groups.some(({ topics }) =>
    [...topics.values()].some(({ placement }) => placement?.groups.includes(name) === true),
  );
}
