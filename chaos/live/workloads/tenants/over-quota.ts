import { randomBytes } from 'node:crypto';
import { FlotillaError } from '../../../../src/client/index.ts';
import type { EventDraft } from '../../../history/recorder.ts';
import { sdkClient } from '../clients/rocketmq-clients.ts';
import { pause } from '../common/stay.ts';
import { tenant, type TenantContext } from './tenant.ts';

const body = randomBytes(16 << 10);
const maxHeldBytes = 8 * body.length;
const maxTopics = 3;
const weekMs = 7 * 86_400_000;
/** The SDK retries a refused request until this timeout. */
const timeoutMs = 2000;
const pollMs = 300;

export const overQuota = tenant(
  'over-quota',
  'a team that tries to take more than its prefix quotas allow, beside a topic without a quota',
  async (context) => {
    const { name, deployment, flotilla } = context;
    await deployment.createTopic({ name, type: 'MIXED', queues: 1 });
    const team = new GreedyTeam(context);
    await team.prepare();
    return {
      clients: [sdkClient(flotilla, name)],
      activities: [
        async (signal) => {
          await team.fillBacklog(signal);
          await team.drain(signal);
        },
        async (signal) => team.sendDelayed(signal),
        async (signal) => team.createTopic(signal),
      ],
      finish: async (limitMs) => team.recover(limitMs),
    };
  },
);

/** Takes whatever the cluster grants, and records it for check C66. It counts only acknowledged requests, so it never overstates its usage. */
class GreedyTeam {
  readonly #context: TenantContext;
  readonly #brokerGroups: readonly (string | undefined)[];
  /** The prefix of the topics whose backlog the team fills and drains. */
  readonly #jobs: string;
  readonly #jobTopics: readonly [string, string];
  /** The prefix and name of a topic that is never drained, so its quota must stay full across every fault. */
  readonly #reminders: string;
  #topics: number;
  #delayedBytes = 0;

  constructor(context: TenantContext) {
    this.#context = context;
    this.#brokerGroups = [...new Set(context.deployment.brokers.map(({ group }) => group))];
    this.#jobs = `${context.name}-jobs-`;
    this.#jobTopics = [`${this.#jobs}0`, `${this.#jobs}1`];
    this.#reminders = `${context.name}-reminders`;
    this.#topics = this.#jobTopics.length;
  }

  async prepare(): Promise<void> {
    const { deployment, admin } = this.#context;
    const groups = this.#brokerGroups;
    for (const [index, name] of [...this.#jobTopics, this.#reminders].entries()) {
      const group = groups.length > 1 ? groups[index % groups.length] : undefined;
      await deployment.createTopic({ name, type: 'MIXED', queues: 1 }, group);
    }
    for (const topic of this.#jobTopics)
      await admin.resetGroup({ group: topic, topic, to: 'earliest', create: true });
    await admin.quotas.set({ prefix: this.#jobs, maxHeldBytes, maxSendBytes: maxHeldBytes / 2, maxTopics });
    await admin.quotas.set({ prefix: this.#reminders, maxHeldBytes });
  }

  /** Sends until a send fails. Nobody consumes meanwhile, so all of these messages are held. */
  async fillBacklog(signal: AbortSignal): Promise<void> {
    const { flotilla, random, deployment } = this.#context;
    const limit = this.#bound(1.5 * maxHeldBytes);
    let used = 0;
    const send = async (): Promise<unknown> =>
      flotilla.send(random.pick(this.#jobTopics), body, { signal, timeoutMs });
    while (used <= limit && (await this.#isGranted(this.#jobs, send))) used += body.length;
    // Messages that can move to an archive are not held.
    if (deployment.archive === undefined) this.#recordUsage(this.#jobs, 'held bytes', used, limit);
  }

  async drain(signal: AbortSignal): Promise<void> {
    for (const topic of this.#jobTopics) {
      await using consumer = this.#context.flotilla.consumer(topic, { group: topic });
      for (;;) {
        const messages = await consumer.receive({ waitMs: pollMs, signal });
        if (messages.length === 0) break;
        await Promise.all(messages.map(async (message) => message.ack()));
      }
    }
  }

  async sendDelayed(signal: AbortSignal): Promise<void> {
    const limit = this.#bound(1.5 * maxHeldBytes);
    const send = async (): Promise<unknown> =>
      this.#context.flotilla.send(this.#reminders, body, { signal, timeoutMs, delayMs: weekMs });
    while (this.#delayedBytes <= limit && (await this.#isGranted(this.#reminders, send))) {
      this.#delayedBytes += body.length;
      this.#recordUsage(this.#reminders, 'held bytes', this.#delayedBytes, limit);
    }
  }

  async createTopic(signal: AbortSignal): Promise<void> {
    const limit = this.#bound(maxTopics);
    const create = async (): Promise<unknown> =>
      this.#context.admin
        .createTopic({ name: `${this.#jobs}${this.#topics}`, queues: 1 }, { signal, timeoutMs })
        .catch((error: unknown) => {
          if (!FlotillaError.is(error, 'TOPIC_EXISTS')) throw error;
        });
    if (this.#topics <= limit && (await this.#isGranted(this.#jobs, create)))
      this.#recordUsage(this.#jobs, 'topics', ++this.#topics, limit);
  }

  /** Drains the backlog in the healed cluster, after which the quota must admit a send. */
  async recover(limitMs: number): Promise<void> {
    const signal = AbortSignal.timeout(limitMs);
    let refusal: string | undefined;
    while (!signal.aborted) {
      try {
        await this.drain(signal);
        await this.#context.flotilla.send(this.#jobTopics[0], body, { timeoutMs });
        return this.#record({ f: 'quota-recovery', g: this.#jobs });
      } catch (error) {
        if (FlotillaError.is(error, 'QUOTA_EXCEEDED')) refusal = error.message;
        await pause(pollMs, signal);
      }
    }
    if (refusal !== undefined) this.#record({ f: 'quota-recovery', g: this.#jobs, err: refusal });
  }

  /** A leader that cannot reach the other broker groups may grant the whole limit. */
  #bound(perBrokerGroup: number): number {
    return perBrokerGroup * this.#brokerGroups.length;
  }

  async #isGranted(prefix: string, request: () => Promise<unknown>): Promise<boolean> {
    try {
      await request();
      return true;
    } catch (error) {
      if (!FlotillaError.is(error)) throw error;
      if (error.code === 'QUOTA_EXCEEDED') this.#record({ f: 'quota-refusal', g: prefix });
      return false;
    }
  }

  #recordUsage(prefix: string, kind: 'held bytes' | 'topics', used: number, limit: number): void {
    this.#record({ f: 'quota-usage', g: prefix, kind, r: { used, limit } });
  }

  #record(event: Omit<EventDraft, 'p' | 'ph'>): void {
    this.#context.recorder.write({ p: 'harness', ph: 'info', ...event });
  }
}
