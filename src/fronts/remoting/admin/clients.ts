/** Lists classic clients, and passes requests from tools on to them. */
import { classicGroupKey, classicTopicName, detachedLimits, queriedGroupKey } from '../../../gateway/api.ts';
import {
  clientLimits,
  type ClassicClient,
  type ClassicSubscription,
  type ClientQuery,
} from '../../../model/classic/clients.ts';
import { responseCodes } from '../../../proto/remoting/codes.ts';
import { decodeCommand, noBody } from '../../../proto/remoting/command.ts';
import { optionalBool, requiredText, toFields, type FieldValues } from '../../../proto/remoting/fields.ts';
import { decodeOffsetMessageId } from '../../../proto/remoting/message-id.ts';
import { encodeMessages } from '../../../proto/remoting/message.ts';
import { adminLimits, holdMs, type BrokerCall } from '../call.ts';
import { asFrame } from '../peer.ts';
import { jsonResponse, unwrap, type Response } from '../response.ts';
import { messageAt } from './messages.ts';
import { outcomeOf } from './requests.ts';

const startNames = {
  last: 'CONSUME_FROM_LAST_OFFSET',
  first: 'CONSUME_FROM_FIRST_OFFSET',
  time: 'CONSUME_FROM_TIMESTAMP',
} as const;

interface Members {
  readonly brokerGroup: string;
  readonly clients: readonly ClassicClient[];
}

/**
 * Returns a group's clients from each broker group that has a leader. Tools ask an arbitrary broker group, but a client connects
 * only to the broker groups of its topics.
 */
async function membersOf(
  { caller, brokerGroup: own }: BrokerCall,
  query: ClientQuery,
): Promise<readonly Members[]> {
  const limits = adminLimits(caller.clock);
  const others = caller.view.groups.filter(({ name, leader }) => name !== own && leader !== undefined);
  const members = await Promise.all(
    [own, ...others.map(({ name }) => name)].map(async (brokerGroup) => ({
      brokerGroup,
      outcome: await caller.classic.brokerGroup(brokerGroup).members.list(query, limits),
    })),
  );
  const isAnyKnown = members.some(({ outcome }) => outcome.kind === 'done' && outcome.value.length > 0);
  // A broker group that fails matters only if the response would otherwise claim that the group has no clients.
  return members
    .filter(({ outcome }) => outcome.kind === 'done' || !isAnyKnown)
    .map(({ brokerGroup, outcome }) => ({ brokerGroup, clients: unwrap(outcome) }));
}

async function clientsOf(call: BrokerCall, query: ClientQuery): Promise<readonly ClassicClient[]> {
  const all = (await membersOf(call, query)).toReversed().flatMap(({ clients }) => clients);
  return [...new Map(all.map((client) => [client.clientId, client])).values()];
}

function connectionOf({ address, clientId, language, version }: ClassicClient): object {
  return { clientAddr: address, clientId, language, version };
}

/** Serves GET_CONSUMER_CONNECTION_LIST. */
export async function getConsumerConnections(call: BrokerCall): Promise<Response> {
  const group = queriedGroupKey(requiredText(call.command.fields, 'consumerGroup'));
  const clients = await clientsOf(call, { role: 'consumer', group });
  const consumers = clients.flatMap((client) => client.consumers.filter((one) => one.group === group));
  const [first] = consumers;
  if (first === undefined)
    return {
      code: responseCodes.consumerNotOnline,
      remark: `consumer group ${group} has no classic clients online; flotilla group describe also shows gRPC clients`,
    };
  // If the clients disagree about a topic, the newest subscription is reported.
  const subscriptions = consumers
    .flatMap((one) => one.subscriptions)
    .toSorted((a, b) => a.version - b.version);
  return jsonResponse({
    connectionSet: clients.map((client) => connectionOf(client)),
    consumeFromWhere: startNames[first.start],
    consumeType: first.isPush ? 'CONSUME_PASSIVELY' : 'CONSUME_ACTIVELY',
    messageModel: first.isBroadcasting ? 'BROADCASTING' : 'CLUSTERING',
    subscriptionTable: Object.fromEntries(
      subscriptions.map((one) => [classicTopicName(one.topic), subscriptionData(one)]),
    ),
  });
}

function subscriptionData({ topic, filter, version }: ClassicSubscription): object {
  return {
    expressionType: filter.kind === 'sql' ? 'SQL92' : 'TAG',
    subString: filter.expression,
    subVersion: version,
    topic: classicTopicName(topic),
  };
}

/** Serves GET_PRODUCER_CONNECTION_LIST. */
export async function getProducerConnections(call: BrokerCall): Promise<Response> {
  const group = requiredText(call.command.fields, 'producerGroup');
  const clients = await clientsOf(call, { role: 'producer', group });
  return clients.length > 0
    ? jsonResponse({ connectionSet: clients.map((client) => connectionOf(client)) })
    : { code: responseCodes.systemError, remark: `producer group ${group} has no classic clients online` };
}

/** Serves GET_ALL_PRODUCER_INFO. Leaders do not record the times of heartbeats, so `lastUpdateTimestamp` is omitted. */
export async function getAllProducers({ classic, caller }: BrokerCall): Promise<Response> {
  const clients = unwrap(
    await classic.members.list({ role: 'producer', group: '' }, adminLimits(caller.clock)),
  );
  const groups = new Map<string, object[]>();
  for (const { clientId, address, language, version, producerGroups } of clients)
    for (const group of producerGroups) {
      const producers = groups.get(group) ?? [];
      producers.push({ clientId, language, remoteIP: address, version });
      groups.set(group, producers);
    }
  return jsonResponse({ data: Object.fromEntries(groups) });
}

/** Serves GET_CONSUMER_RUNNING_INFO. */
export function getRunningInfo(call: BrokerCall): Promise<Response> {
  return passOn(call, { jstackEnable: optionalBool(call.command.fields, 'jstackEnable') ?? false }, noBody);
}

/** Serves CONSUME_MESSAGE_DIRECTLY, which makes one consumer process a stored message. It also needs `sub` on the message's topic. */
export async function consumeDirectly(call: BrokerCall): Promise<Response> {
  const { fields } = call.command;
  const msgId = requiredText(fields, 'msgId');
  const name = classicGroupKey(requiredText(fields, 'consumerGroup'));
  const details = { msgId, clientId: requiredText(fields, 'clientId') };
  const deliver = async (): Promise<Response> => {
    const message = await messageAt(call, decodeOffsetMessageId(msgId).physicalOffset);
    return passOn(
      call,
      { msgId, brokerName: call.brokerGroup, topic: message.topic },
      encodeMessages([message]),
    );
  };
  return unwrap(
    await call.caller.change.group<Response>(
      { action: 'group.consume-directly', name, details, result: ({ code, remark }) => ({ code, remark }) },
      adminLimits(call.caller.clock),
      () => outcomeOf(deliver()),
    ),
  );
}

/** Sends the request to the consumer that it names, without the tool's signature, and returns the consumer's response. */
async function passOn(call: BrokerCall, values: FieldValues, body: Buffer): Promise<Response> {
  const { command, caller } = call;
  const consumerGroup = requiredText(command.fields, 'consumerGroup');
  const target = {
    group: classicGroupKey(consumerGroup),
    clientId: requiredText(command.fields, 'clientId'),
  };
  const members = await membersOf(call, { role: 'consumer', group: target.group });
  const { brokerGroup } =
    members.find(({ clients }) => clients.some(({ clientId }) => clientId === target.clientId)) ?? call;
  const fields = toFields({ ...values, consumerGroup, clientId: target.clientId });
  const frame = unwrap(
    await caller.classic
      .brokerGroup(brokerGroup)
      .members.callConsumer(
        target,
        asFrame({ ...command, fields, body }),
        detachedLimits(caller.clock, clientLimits.callMs + holdMs),
      ),
  );
  if (frame === null)
    return {
      code: responseCodes.systemError,
      remark: `client ${target.clientId} of consumer group ${consumerGroup} is not online or did not respond`,
    };
  const response = decodeCommand(frame);
  return { code: response.code, remark: response.remark, body: response.body };
}
