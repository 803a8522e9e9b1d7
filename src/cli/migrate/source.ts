import { setTimeout } from 'node:timers/promises';
import { ClassicError } from '../../classic-client/classic-error.ts';
import { ClassicClient, type ClassicClientOptions } from '../../classic-client/client.ts';
import type { ClassicRequest } from '../../classic-client/request.ts';
import { getConsumerConnections, getTopicStats } from '../../classic-client/requests/admin.ts';
import { getMaxOffset, getMinOffset, queryOffset } from '../../classic-client/requests/consume.ts';
import { getClusterInfo } from '../../classic-client/requests/routes.ts';
import { decodeText } from '../../config/text-file.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { addressFault } from '../../net/address.ts';
import { parseCertificates, pemOf } from '../../net/pem.ts';
import { parseFile } from '../../net/tls-material.ts';
import { responseCodes } from '../../proto/remoting/codes.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import { readFile } from '../shared/cluster-client.ts';
import type { MigrateOptions } from './options.ts';
import { inParallel, listed } from './lists.ts';

/** The stored messages of a queue: the offsets from `min` up to, but not including, `max`. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

interface SourceBroker {
  readonly cluster: string;
  /** Undefined while the broker has no master. */
  readonly master: string | undefined;
}

const retryPauseMs = 250;
const busyCodes: ReadonlySet<number | undefined> = new Set([
  responseCodes.systemBusy,
  responseCodes.serviceNotAvailable,
  responseCodes.flowControl,
  responseCodes.goAway,
]);

export function queueName({ topic, brokerName, queueId }: MessageQueue): string {
  return `queue ${queueId} of topic ${topic} on ${brokerName}`;
}

/** The RocketMQ cluster. Every request of a migration is safe to retry, and is retried until `--timeout` expires. */
export class SourceCluster implements Disposable {
  readonly #client: ClassicClient;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  /** A broker stays in this table if it leaves the NameServers, so that its queues are never overlooked. */
  readonly brokers = new Map<string, SourceBroker>();

  constructor(options: MigrateOptions, signal: AbortSignal) {
    this.#client = new ClassicClient(clientOptions(options));
    this.#timeoutMs = options.timeout;
    this.#signal = signal;
  }

  /** The broker names, in the order in which RocketMQ's clients sort them. */
  get brokerNames(): string[] {
    return [...this.brokers.keys()].toSorted();
  }

  async connect(): Promise<void> {
    try {
      await this.#findBrokers();
    } catch (error) {
      throw failure(
        'cannot list the RocketMQ brokers; --from must name a NameServer, and --from-ca and --from-credentials must match it',
        error,
      );
    }
    if (this.brokers.size === 0)
      throw new FlotillaError('UNREACHABLE', 'no broker is registered at the RocketMQ NameServer');
  }

  async #findBrokers(): Promise<void> {
    const { brokerAddrTable } = await this.#client.callNameServer(getClusterInfo(), { signal: this.#signal });
    for (const [name, { cluster, brokerAddrs }] of brokerAddrTable)
      this.brokers.set(name, { cluster, master: brokerAddrs.get(0) });
  }

  async call<Result>(brokerName: string, request: ClassicRequest<Result>): Promise<Result> {
    const deadlineMs = performance.now() + this.#timeoutMs;
    for (let isRetry = false; ; isRetry = true) {
      try {
        // The master may have changed. If no NameServer responds, the known address is still worth trying.
        if (isRetry) await this.#findBrokers().catch(() => undefined);
        const address = this.brokers.get(brokerName)?.master;
        if (address === undefined) throw new ClassicError('not-sent', 'the broker has no master');
        return await this.#client.call(address, request, { signal: this.#signal });
      } catch (error) {
        if (!isTransient(error) || performance.now() >= deadlineMs)
          throw failure(`a request to the RocketMQ broker ${brokerName} failed`, error);
        await setTimeout(retryPauseMs, undefined, { signal: this.#signal });
      }
    }
  }

  /** Adds each queue's current range. All queues must belong to one topic. */
  async withRanges<Queue extends MessageQueue>(queues: readonly Queue[]): Promise<(Queue & Range)[]> {
    const [{ topic } = { topic: '' }] = queues;
    const brokers = [...new Set(queues.map(({ brokerName }) => brokerName))];
    const stats = await inParallel(brokers, (broker) => this.call(broker, getTopicStats(topic)));
    return inParallel(queues, async (queue) => {
      const { brokerName, queueId } = queue;
      const known = stats[brokers.indexOf(brokerName)]?.find((row) => row.queueId === queueId);
      // The statistics omit the queues that are readable but not writable.
      const min = known?.minOffset ?? (await this.call(brokerName, getMinOffset(queue)));
      const max = known?.maxOffset ?? (await this.call(brokerName, getMaxOffset(queue)));
      return { ...queue, min: Math.max(0, min), max };
    });
  }

  offsetOf(group: string, queue: MessageQueue): Promise<number | undefined> {
    return this.call(queue.brokerName, queryOffset(group, queue, { setZeroIfNotFound: false }));
  }

  /** Returns the client ids of a consumer group's connected consumers. */
  async consumersOf(group: string): Promise<string[]> {
    const lists = await inParallel(this.brokerNames, (broker) =>
      this.call(broker, getConsumerConnections(group)),
    );
    return [...new Set(lists.flatMap((list) => list?.connectionSet ?? []).map(({ clientId }) => clientId))];
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

function isTransient(error: unknown): boolean {
  return (
    error instanceof ClassicError && (error.kind !== 'error-response' || busyCodes.has(error.responseCode))
  );
}

function failure(message: string, cause: unknown): unknown {
  if (!(cause instanceof ClassicError)) return cause;
  if (isTransient(cause)) return new FlotillaError('UNREACHABLE', message, { cause });
  const isForbidden = cause.responseCode === responseCodes.noPermission;
  return isForbidden
    ? new FlotillaError('FORBIDDEN', `${message}; check the topic's permission and --from-credentials`, {
        cause,
      })
    : new FlotillaError('CHANGE_REFUSED', message, { cause, next: 'check --from and the logs of RocketMQ' });
}

function clientOptions({ from, fromCa, fromCredentials, timeout }: MigrateOptions): ClassicClientOptions {
  const nameServers = listed(from);
  for (const address of nameServers.length > 0 ? nameServers : ['']) {
    const fault = addressFault(address);
    if (fault !== undefined) throw new FlotillaError('USAGE', `--from: "${address}": ${fault}`);
  }
  return {
    nameServers,
    timeoutMs: timeout,
    tls:
      fromCa === undefined
        ? undefined
        : { ca: pemOf(parseFile(fromCa, readFile(fromCa, '--from-ca'), parseCertificates)) },
    credentials: fromCredentials === undefined ? undefined : credentialsIn(fromCredentials),
  };
}

/** RocketMQ allows shorter secrets than Flotilla does, so Flotilla's own parser does not apply. */
function credentialsIn(file: string): { accessKey: string; secretKey: string } {
  const text = decodeText(readFile(file, '--from-credentials'), file);
  const [, accessKey, secretKey] = /^([^:\s]+):(.+)$/.exec(text.trim()) ?? [];
  if (accessKey === undefined || secretKey === undefined)
    throw new FlotillaError('CONFIG_INVALID', `${file}: expected ACCESS_KEY:SECRET_KEY`);
  return { accessKey, secretKey };
}
