import type { ExecutionContext } from 'ava';
import { requestCodes as codes, responseCodes } from '../../../src/proto/remoting/codes.ts';
import type { Command, Fields } from '../../../src/proto/remoting/command.ts';
import { ipv4Host } from '../../../src/proto/remoting/host.ts';
import { encodeMessages } from '../../../src/proto/remoting/message.ts';
import { encodeProperties } from '../../../src/proto/remoting/properties.ts';
import { scriptedServer } from '../../classic-client/scripted-server.ts';

/** One queue of a RocketMQ broker. A body of undefined is a hole. */
export interface FakeQueue {
  min: number;
  readonly bodies: (string | undefined)[];
}

/** A RocketMQ broker whose topics have one queue each. */
export class FakeBroker {
  readonly queues = new Map<string, FakeQueue>();
  readonly perms = new Map<string, number>();
  /** The consumer offsets by `topic@group`. */
  readonly offsets = new Map<string, number>();
  readonly connectedGroups = new Set<string>();
  properties: Record<string, string> = {};
  attributes: Record<string, string> = {};
  runtime: Record<string, string> = {};
  readonly groups = new Map<string, object>();
  cluster = 'old';
  isRegistered = true;
  losesCommits = false;
  /** A connected broadcasting group, for which the broker returns the offset 0, as RocketMQ 4 does. */
  broadcasting: string | undefined;
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  readonly handlers: Record<number, (fields: Fields, body: Buffer) => Partial<Command>> = {
    [codes.getAllTopicConfig]: () => {
      const config = (topicName: string): [string, object] => [
        topicName,
        {
          topicName,
          readQueueNums: 1,
          writeQueueNums: 1,
          perm: this.perms.get(topicName) ?? 6,
          attributes: this.attributes,
        },
      ];
      return json({
        topicConfigTable: Object.fromEntries([...this.queues.keys(), 'TBW102', this.#name].map(config)),
      });
    },
    [codes.getAllSubscriptionGroupConfig]: () =>
      json({ subscriptionGroupTable: Object.fromEntries(this.groups) }),
    [codes.updateAndCreateSubscriptionGroup]: (_fields, body) => {
      const groupName = /"groupName":"(.*?)"/.exec(body.toString())?.[1] ?? '';
      this.groups.set(groupName, { groupName });
      return {};
    },
    [codes.getBrokerRuntimeInfo]: () => json({ table: this.runtime }),
    [codes.searchOffsetByTimestamp]: () => offsetResponse(0),
    [codes.getMinOffset]: () => offsetResponse(0),
    [codes.getMaxOffset]: ({ topic = '', queueId }) =>
      offsetResponse(queueId === '0' ? this.#range(topic).maxOffset : 0),
    [codes.updateAndCreateTopic]: ({ topic = '', perm }) => {
      this.perms.set(topic, Number(perm));
      return {};
    },
    [codes.queryTopicConsumeByWho]: ({ topic }) => {
      const pairs = [...this.offsets.keys()].map((key) => key.split('@'));
      if (this.broadcasting !== undefined) pairs.push([topic ?? '', this.broadcasting]);
      return json({ groupList: pairs.filter(([name]) => name === topic).map(([, group]) => group) });
    },
    [codes.getTopicStatsInfo]: ({ topic = '' }) => {
      const key = JSON.stringify({ brokerName: this.#name, queueId: 0, topic });
      return json({ offsetTable: { [key]: { ...this.#range(topic), lastUpdateTimestamp: 0 } } });
    },
    [codes.queryConsumerOffset]: ({ topic, consumerGroup }) => {
      const offset = consumerGroup === this.broadcasting ? 0 : this.offsets.get(`${topic}@${consumerGroup}`);
      return offset === undefined ? { code: responseCodes.queryNotFound } : offsetResponse(offset);
    },
    [codes.updateConsumerOffset]: ({ topic, consumerGroup, commitOffset }) => {
      if (!this.losesCommits) this.offsets.set(`${topic}@${consumerGroup}`, Number(commitOffset));
      return {};
    },
    [codes.getConsumerConnectionList]: ({ consumerGroup = '' }) =>
      this.connectedGroups.has(consumerGroup) || consumerGroup === this.broadcasting
        ? json({
            connectionSet: [{ clientId: 'old-1', clientAddr: '', language: 'JAVA', version: 409 }],
            subscriptionTable: {},
            messageModel: consumerGroup === this.broadcasting ? 'BROADCASTING' : 'CLUSTERING',
          })
        : { code: responseCodes.consumerNotOnline },
    [codes.pullMessage]: ({ topic = '', queueOffset }) => this.#pull(topic, Number(queueOffset)),
  };

  #range(topic: string): { minOffset: number; maxOffset: number } {
    const { min = 0, bodies = [] } = this.queues.get(topic) ?? {};
    return { minOffset: min, maxOffset: min + bodies.length };
  }

  #pull(topic: string, offset: number): Partial<Command> {
    if (this.perms.get(topic) === 2) return { code: responseCodes.noPermission };
    const { minOffset, maxOffset } = this.#range(topic);
    const next = offset < minOffset ? minOffset : Math.min(offset + 32, maxOffset);
    const fields = {
      nextBeginOffset: `${next}`,
      minOffset: `${minOffset}`,
      maxOffset: `${maxOffset}`,
      suggestWhichBrokerId: '0',
    };
    if (offset < minOffset) return { code: responseCodes.pullOffsetMoved, fields };
    const host = ipv4Host('127.0.0.1', 1);
    const fixed = {
      topic,
      queueId: 0,
      flag: 0,
      sysFlag: 0,
      bornTimestamp: 1,
      storeTimestamp: 2,
      reconsumeTimes: 0,
      bornHost: host,
      storeHost: host,
    };
    const bodies = this.queues.get(topic)?.bodies.slice(offset - minOffset, next - minOffset) ?? [];
    const messages = bodies.flatMap((body, index) => {
      if (body === undefined) return [];
      const properties = encodeProperties(Object.entries({ ...this.properties, UNIQ_KEY: `id-${body}` }));
      return [
        { ...fixed, queueOffset: offset + index, physicalOffset: index, body: Buffer.from(body), properties },
      ];
    });
    return { fields, body: encodeMessages(messages) };
  }
}

function offsetResponse(offset: number): Partial<Command> {
  return { fields: { offset: String(offset) } };
}

function json(value: object): Partial<Command> {
  return { body: Buffer.from(JSON.stringify(value)) };
}

/** Starts a NameServer with the brokers `a` and `b`. */
export async function fakeRocketMq(
  t: ExecutionContext,
): Promise<{ address: string; a: FakeBroker; b: FakeBroker }> {
  const brokers = { a: new FakeBroker('a'), b: new FakeBroker('b') };
  const addresses = new Map<string, string>();
  for (const [brokerName, { handlers }] of Object.entries(brokers)) {
    const { address } = await scriptedServer(t, ({ code, fields, body }, reply) =>
      reply(handlers[code]?.(fields, body) ?? { code: responseCodes.requestCodeNotSupported }),
    );
    addresses.set(brokerName, address);
  }
  const { address } = await scriptedServer(t, ({ fields: { topic = '' } }, reply) => {
    const brokerAddrTable: Record<string, object> = {};
    const queueDatas: object[] = [];
    for (const [brokerName, { cluster, queues, isRegistered }] of Object.entries(brokers)) {
      if (!isRegistered) continue;
      brokerAddrTable[brokerName] = { brokerName, cluster, brokerAddrs: { 0: addresses.get(brokerName) } };
      if (queues.has(topic)) queueDatas.push({ brokerName, perm: 6, readQueueNums: 1, writeQueueNums: 1 });
    }
    // One body serves as both the list of clusters and a route.
    reply(json({ brokerAddrTable, clusterAddrTable: {}, brokerDatas: [], queueDatas }));
  });
  return { address, ...brokers };
}
