import { command } from '../../../errors/command.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import { isOpen } from '../../../model/cluster.ts';
import { isPerBrokerGroup } from '../../../model/resource-key.ts';
import { byUser } from '../../../model/quotas.ts';
import type {
  Inspection,
  RestorePlan,
  RestoreProgress,
  RestoreTarget,
} from '../../../model/backup/topic-restore.ts';
import { isOrdered, type TopicConfig } from '../../../model/topics.ts';
import type { Rights } from '../../access/rights.ts';
import type { ClusterBackend } from '../../backend.ts';
import type { CallLimits } from '../../call-limits.ts';
import type { Operation } from '../../operations/operation.ts';
import { copyFromArchive, describeRestore, inspectArchive } from '../../operations/restores.ts';
import { createTopic } from '../../operations/topics.ts';
import {
  checkExisting,
  chooseSource,
  contentsOf,
  foreignGroups,
  holdsSends,
  isRetainedOnly,
  newTarget,
  ownersFor,
  timeText,
  useAnotherName,
  type Source,
  type TopicRestoreRequest,
} from './plan.ts';

/** `RestoreTopicResponse` in admin.proto describes the fields. */
export interface RestoreStatus extends Partial<ReturnType<typeof contentsOf>> {
  readonly phase: 'reading' | 'planned' | 'copying' | 'done';
  readonly readBytes?: number;
  readonly problem: string;
  readonly copied: number;
  readonly unreadable: number;
  readonly missing?: readonly string[];
  readonly archived?: TopicConfig;
  readonly existing?: TopicConfig | undefined;
  /** Creates the target and starts or resumes the copies. It is present in the phase `planned`, and is a change of its own. */
  readonly start?: (backend: ClusterBackend) => Promise<Outcome<null>>;
}

/** Serves one poll of a topic restore. The leaders hold all state, so the next poll may reach any other gateway. */
export class TopicRestore {
  readonly #backend: ClusterBackend;
  readonly #rights: Rights;
  readonly #request: TopicRestoreRequest;
  readonly #limits: CallLimits;
  #targets: ReadonlyMap<string, RestoreTarget> = new Map();

  constructor(backend: ClusterBackend, rights: Rights, request: TopicRestoreRequest, limits: CallLimits) {
    this.#backend = backend;
    this.#rights = rights;
    this.#request = request;
    this.#limits = limits;
  }

  /** Changes nothing. */
  status(): Promise<Outcome<RestoreStatus>> {
    return outcomeOf(this.#status());
  }

  get #hosts(): readonly RestoreTarget[] {
    return [...this.#targets.values()].filter(({ config }) => config !== undefined);
  }

  get #isUsed(): boolean {
    return this.#hosts.some(({ isUsed, hasSessions }) => isUsed || hasSessions);
  }

  get #progress(): readonly RestoreProgress[] {
    return this.#hosts.flatMap(({ progress }) => progress ?? []);
  }

  async #status(): Promise<RestoreStatus> {
    await this.#describeTargets();
    const counts = {
      problem: [...this.#targets.values()].find(({ problem }) => problem !== '')?.problem ?? '',
      copied: this.#progress.reduce((sum, { copied }) => sum + copied, 0),
      unreadable: this.#progress.reduce((sum, { unreadable }) => sum + unreadable, 0),
    };
    const [plan] = this.#progress;
    const phase = plan && this.#phaseOf(plan);
    if (phase !== undefined) return { phase, ...counts };
    const found = await this.#inspect();
    const readBytes = [...found.values()].reduce((sum, inspection) => sum + inspection.readBytes, 0);
    if ([...found.values()].some(({ isComplete }) => !isComplete))
      return { phase: 'reading', readBytes, ...counts };
    const source = chooseSource(this.#request, found);
    const existing =
      plan === undefined ? this.#checkedTarget(source, found.size > this.#targets.size) : undefined;
    const retainedOnly = plan?.isRetainedOnly ?? isRetainedOnly(this.#request, source, this.#hosts);
    const foreign = foreignGroups(this.#request, source, this.#rights);
    return {
      phase: 'planned',
      ...counts,
      ...contentsOf(this.#request, source, retainedOnly, foreign),
      missing: source.missing,
      archived: source.config,
      existing,
      start: (backend) => {
        const starter = new TopicRestore(backend, this.#rights, this.#request, this.#limits);
        starter.#targets = this.#targets;
        return outcomeOf(starter.#start(source, retainedOnly, foreign));
      },
    };
  }

  async #describeTargets(): Promise<void> {
    const { target } = this.#request;
    const names = this.#backend.view.groups.filter(({ mode }) => mode !== 'retired').map(({ name }) => name);
    this.#targets = await byName(names, (brokerGroup) =>
      this.#call(describeRestore, { brokerGroup, target }),
    );
  }

  /** Returns the phase of a restore that has begun, or undefined if the request needs the source. */
  #phaseOf({ topic, atMs, owners }: RestorePlan): 'copying' | 'done' | undefined {
    const { name, target, dryRun } = this.#request;
    const remaining = [...this.#targets].filter(
      ([group, { config, progress }]) =>
        config !== undefined && !(progress?.isDone ?? !owners.includes(group)),
    );
    if (topic !== name || atMs !== this.#request.atMs) {
      const state = remaining.length === 0 ? 'was already' : 'is being';
      const resume = remaining.length === 0 ? '' : `to resume, pass ${command`--at ${timeText(atMs)}`}; `;
      throw new FlotillaError(
        'CHANGE_REFUSED',
        `topic ${target} ${state} restored from ${topic} as of ${timeText(atMs)}; ${resume}for another time, ${useAnotherName}`,
      );
    }
    if (remaining.length === 0) return 'done';
    return !dryRun && remaining.every(([, { isCopying }]) => isCopying) ? 'copying' : undefined;
  }

  /** Each leader inspects its own archive, and that of any broker group that has left the cluster since. */
  async #inspect(): Promise<ReadonlyMap<string, Inspection>> {
    if (![...this.#targets.values()].some(({ hasArchive }) => hasArchive))
      throw new FlotillaError(
        'CHANGE_REFUSED',
        'the cluster has no archive, because archive.url is not set; if you have a backup directory, use `flotilla backup restore`',
      );
    const { name: topic, target, atMs, run } = this.#request;
    const findsDeletion = topic === target && this.#progress.length === 0 && this.#hosts.length > 0;
    const user = this.#rights.administrator ? undefined : this.#rights.user;
    const inspect = (source: string, brokerGroup = source): Promise<Inspection> =>
      this.#call(inspectArchive, { brokerGroup, run, topic, atMs, source, findsDeletion, user });
    const own = await byName([...this.#targets.keys()].toSorted(), inspect);
    if ([...own.values()].some(({ isComplete }) => !isComplete)) return own;
    const readers = new Map(
      [...own].flatMap(([reader, { archivedGroups }]) =>
        archivedGroups.map((group) => [group, reader] as const),
      ),
    );
    const departed = [...readers.keys()].filter((group) => !own.has(group));
    return new Map([...own, ...(await byName(departed, (group) => inspect(group, readers.get(group))))]);
  }

  #checkedTarget(source: Source, mayHaveMoved: boolean): TopicConfig | undefined {
    const config = this.#hosts[0]?.config;
    const deletedMs = Math.max(...[...this.#targets.values()].map((target) => target.deletedMs));
    if (config !== undefined)
      checkExisting(this.#request, source, { config, isUsed: this.#isUsed, deletedMs, mayHaveMoved });
    return config;
  }

  async #start(source: Source, retainedOnly: boolean, foreign: readonly string[]): Promise<null> {
    const { run, name, target } = this.#request;
    // Under its own name, the topic returns to all its consumer groups. A copy must not become another user's backlog (S150).
    const withheldGroups = name === target || foreign.length === 0 ? undefined : foreign;
    const plan = this.#progress[0] ?? (await this.#createTarget(source, retainedOnly));
    const { owners } = plan;
    if (owners.some((group) => this.#targets.get(group)?.config === undefined))
      throw new FlotillaError(
        'CHANGE_REFUSED',
        `topic ${target} has left a broker group during its restore; ${useAnotherName}`,
      );
    // Every owner of a FIFO topic reads all parts, because a message group may have moved between broker groups.
    const sourcesOf = (owner: string) =>
      [...source.parts]
        .filter(
          ([group]) =>
            isOrdered(source.config.type) || owner === (owners.includes(group) ? group : owners[0]),
        )
        .map(([, { history, lastIndex }]) => ({ history, lastIndex }));
    await byName([...new Set(owners)], (brokerGroup) =>
      this.#call(copyFromArchive, {
        brokerGroup,
        run,
        target,
        plan,
        sources: sourcesOf(brokerGroup),
        withheldGroups,
      }),
    );
    return null;
  }

  /** Also completes a creation that reached only some of the target's broker groups. */
  async #createTarget(source: Source, retainedOnly: boolean): Promise<RestorePlan> {
    const { target } = this.#request;
    const open = this.#backend.view.groups.filter(isOpen).map(({ name }) => name);
    if (open.length === 0)
      throw new FlotillaError('CHANGE_REFUSED', 'no broker group is open for new messages');
    const wanted = this.#hosts[0]?.config ?? newTarget(this.#backend.clock, target, source, open);
    const config = { ...wanted, isRestored: true };
    const lacks = (group: string): boolean => this.#targets.get(group)?.config === undefined;
    if (isPerBrokerGroup(target))
      for (const group of open.filter((name) => lacks(name) && source.parts.has(name)))
        await this.#call({ ...createTopic, route: { to: 'broker group', brokerGroup: () => group } }, config);
    await this.#describeTargets();
    if (this.#hosts.length === 0 || (config.placement !== undefined && ownersFor(config, []).some(lacks))) {
      await this.#call(createTopic, byUser(this.#rights, config));
      await this.#describeTargets();
    }
    return this.#planFor(source, config.type, retainedOnly);
  }

  #planFor(source: Source, type: Source['config']['type'], retainedOnly: boolean): RestorePlan {
    const { name: topic, target, atMs } = this.#request;
    const hosts = [...this.#targets].filter(([, { config }]) => config !== undefined).map(([group]) => group);
    const created = this.#hosts[0]?.config;
    if (created?.type !== type)
      throw new FlotillaError('TOPIC_EXISTS', `a client has just changed topic ${target}`);
    const isClosed = created.permission === 'READ' && !this.#isUsed;
    return {
      topic,
      atMs,
      owners: ownersFor(created, hosts.toSorted()),
      holdsSends: isClosed && holdsSends(source.config),
      isRetainedOnly: retainedOnly,
    };
  }

  async #call<Req, Res>(operation: Operation<Req, Res>, request: Req): Promise<Res> {
    const outcome = await this.#backend.call(operation, request, this.#limits);
    if (outcome.kind === 'done') return outcome.value;
    throw new FlotillaError(outcome.kind === 'refused' ? outcome.code : 'OUTCOME_UNKNOWN', outcome.message);
  }
}

async function byName<T>(
  names: readonly string[],
  ask: (name: string) => Promise<T>,
): Promise<Map<string, T>> {
  return new Map(await Promise.all(names.map(async (name) => [name, await ask(name)] as const)));
}

async function outcomeOf<T>(work: Promise<T>): Promise<Outcome<T>> {
  try {
    return done(await work);
  } catch (error) {
    if (!FlotillaError.is(error)) throw error;
    return error.code === 'OUTCOME_UNKNOWN' ? unknown(error.message) : refused(error.code, error.message);
  }
}
