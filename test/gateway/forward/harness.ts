import { performance } from 'node:perf_hooks';

import { credentials, Server } from '@grpc/grpc-js';

import type { CallLimits } from '../../../src/gateway/call-limits.ts';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { Router, type RouterDeps } from '../../../src/gateway/forward/router.ts';
import type { ForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import { createForwardService } from '../../../src/gateway/forward/service.ts';
import type { LeaderHint } from '../../../src/gateway/forward/frames.ts';
import { channelOptions } from '../../../src/net/channel.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import type * as api from '../../../src/store/api.ts';
import { record, type FakeLeader } from './fake-leader.ts';
import type { BrokerGroupInfo, ClusterView } from '../../../src/model/cluster.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import { listenLocally } from '../../support/listen-locally.ts';

/** A peer port with the forward service. It leads while `leader` is set. */
export class FakeBroker {
  readonly name: string;
  readonly address: string;
  readonly service: ReturnType<typeof createForwardService>;
  leader: FakeLeader | undefined;
  hint: LeaderHint = { leader: undefined, term: 0 };
  readonly #server: Server;

  static async start(
    name: string,
    options: { group?: string; limits?: ForwardLimits } = {},
  ): Promise<FakeBroker> {
    const server = new Server(channelOptions);
    const port = await listenLocally(server);
    return new FakeBroker(name, `127.0.0.1:${port}`, server, options);
  }

  private constructor(
    name: string,
    address: string,
    server: Server,
    options: { group?: string; limits?: ForwardLimits },
  ) {
    this.name = name;
    this.address = address;
    this.#server = server;
    this.service = createForwardService({
      clock: systemClock,
      groupName: options.group ?? 'g0',
      localLeader: () => this.leader,
      leaderHint: () => this.hint,
      ...(options.limits === undefined ? {} : { limits: options.limits }),
    });
    server.addService(this.service.definition, this.service.implementation);
  }

  /** Breaks all streams at once. */
  kill(): void {
    this.#server.forceShutdown();
  }
}

/** A view that tests change. */
export class FakeView {
  view: ClusterView;
  readonly #listeners = new Set<() => void>();

  constructor(groups: readonly BrokerGroupInfo[] = []) {
    this.view = { clusterName: 'test', groups };
  }

  set(...groups: readonly BrokerGroupInfo[]): void {
    this.view = { clusterName: 'test', groups };
    for (const listener of this.#listeners) listener();
  }

  router(extra: Partial<RouterDeps> = {}): Router {
    return new Router({
      platform: systemPlatform(systemClock, credentials.createInsecure()),
      view: () => this.view,
      onViewChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      localLeader: () => undefined,
      ...extra,
    });
  }
}

export function topic(name: string): TopicConfig {
  return { name, type: 'NORMAL', queues: 4, permission: 'READ_WRITE' };
}

export function groupInfo(
  brokers: readonly FakeBroker[],
  leader: FakeBroker | undefined,
  options: { term?: number; name?: string; topics?: readonly string[] } = {},
): BrokerGroupInfo {
  return {
    name: options.name ?? 'g0',
    term: options.term ?? 1,
    leader: leader?.name,
    brokers: brokers.map(({ name, address }) => ({
      name,
      clientAddress: address,
      peerAddress: address,
      live: true,
    })),
    topics: new Map((options.topics ?? ['t']).map((name) => [name, topic(name)])),
  };
}

export function sendOf(topicName: string, ...messages: readonly string[]): api.SendRequest {
  const records = Buffer.concat(messages.map((message) => record(topicName, message)));
  return { topic: topicName, records, count: messages.length };
}

export function receiveOf(topicName: string, pollMs: number): api.ReceiveRequest {
  return {
    group: 'c',
    topic: topicName,
    filter: { kind: 'sql', expression: 'a > 1' },
    batchSize: 32,
    invisibleMs: 1000,
    autoRenew: true,
    clientId: 'client',
    attemptId: 'attempt',
    pollMs,
  };
}

export function within(ms: number, signal: AbortSignal = new AbortController().signal): CallLimits {
  return { deadlineMs: performance.now() + ms, signal };
}

/** Waits for a condition; fails loudly after 20 s. */
export async function until(condition: () => boolean, what: string): Promise<void> {
  const end = performance.now() + 20_000;
  while (!condition()) {
    if (performance.now() > end) throw new Error(`never happened: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}
