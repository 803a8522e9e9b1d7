const topic = { name: 'orders', resourceNamespace: '' };
const group = { name: 'billing', resourceNamespace: '' };
const endpoints = { scheme: 1, addresses: [{ host: '127.0.0.1', port: 8081 }] };
const message = {
  topic,
  userProperties: { region: 'eu' },
  systemProperties: {
    messageId: '01ABCDEF',
    tag: 'new',
    keys: ['k1'],
    messageType: 1,
    bornTimestamp: { seconds: 1_700_000_000, nanos: 0 },
    bornHost: 'host',
    bodyEncoding: 1,
  },
  body: Buffer.from('body'),
};
const handle = { group, topic, receiptHandle: 'g0:1', messageId: '01ABCDEF' };
const subscription = { topic, expression: { type: 1, expression: '*' } };
const setting = { name: 'made', type: 'NORMAL', queues: 1, permission: 'READ_WRITE', unconsumed: '' };
const rule = { effect: 'allow', resource: 'topic', match: 'exact', name: 'orders', actions: ['pub'] };

/** A request of each RPC that every check accepts. */
export const seeds: Readonly<Record<string, Record<string, unknown>>> = {
  QueryRoute: { topic, endpoints },
  QueryAssignment: { topic, group, endpoints },
  Heartbeat: { group, clientType: 3 },
  NotifyClientTermination: { group },
  SendMessage: { messages: [message] },
  ReceiveMessage: {
    group,
    messageQueue: { topic, id: 0, permission: 3, broker: { name: 'broker-0', id: 0, endpoints } },
    filterExpression: { type: 2, expression: "region = 'eu' OR TAGS IN ('a')" },
    batchSize: 8,
    invisibleDuration: { seconds: 10 },
    autoRenew: false,
    longPollingTimeout: { seconds: 0 },
    attemptId: 'attempt-1',
  },
  AckMessage: { group, topic, entries: [{ messageId: '01ABCDEF', receiptHandle: 'g0:1' }] },
  ChangeInvisibleDuration: { ...handle, invisibleDuration: { seconds: 10 } },
  ForwardMessageToDeadLetterQueue: { ...handle, deliveryAttempt: 1, maxDeliveryAttempts: 17 },
  RecallMessage: { topic, recallHandle: '1.b3JkZXJzAGlk' },
  Telemetry: {
    settings: {
      clientType: 3,
      accessPoint: endpoints,
      requestTimeout: { seconds: 3 },
      backoffPolicy: { maxAttempts: 3, exponentialBackoff: { initial: { seconds: 1 }, multiplier: 2 } },
      subscription: { group, subscriptions: [subscription], longPollingTimeout: { seconds: 30 } },
      userAgent: { language: 1, version: '5.2.1', platform: 'test', hostname: 'host' },
    },
  },
  Stream: { messages: [message], sequence: 1, timeoutMs: 1000 },
  CreateTopic: { topic: setting },
  DeleteTopic: { name: 'made' },
  DescribeTopic: { name: 'orders' },
  DescribeGroup: { group: 'billing' },
  ReadQueue: { topic: 'orders', queueId: 0, offset: 0, maxMessages: 10 },
  Messages: {
    topic: 'orders',
    tags: 'new || paid',
    positions: [{ queueId: 0, queueOffset: 0 }],
    maxMessages: 10,
    maxBytes: 1000,
  },
  SearchMessages: {
    topic: 'orders',
    messageId: '01ABCDEF',
    key: 'k1',
    tag: 'new',
    fromMs: 1,
    toMs: 2,
    max: 3,
  },
  ScanMessages: {
    search: { topic: 'orders', after: 'g0:9:1' },
    newestFirst: true,
    sql: 'a > 1',
    text: 'x',
    since: 'g0:1:0',
  },
  ListDelayedMessages: { topic: 'orders', max: 3, after: '1:g0:9' },
  ReadDeadLetters: { topic: '%DLQ%billing', brokerGroup: 'g0', until: 9, max: 3 },
  RedriveOne: { topic: '%DLQ%billing', brokerGroup: 'g0', offset: 1, to: 'orders' },
  TraceMessage: { messageId: '01ABCDEF', topic: 'orders' },
  ImportMessages: {
    topic: 'orders',
    mode: 'append',
    messages: [{ body: Buffer.from('a'), properties: [{ name: 'UNIQ_KEY', value: 'AB' }], source: 's' }],
  },
  DescribeLog: { group: 'g0' },
  ReadLog: { group: 'g0', of: 'log', index: 1, position: 0, offset: 0, bytes: 100 },
  History: { topic: 'orders', sinceMs: 60_000 },
  ForgetBrokerGroup: { name: 'g9' },
  SetBrokerGroupMode: { name: 'g9', mode: 'draining' },
  BrokerGroupRemains: { name: 'g0' },
  GroupMembers: { group: 'g0' },
  // No member has these names, because the fuzzer must not change the membership.
  AddMember: { group: 'g1', name: 'broker-9', address: '127.0.0.1:1' },
  PromoteMember: { group: 'g1', name: 'broker-9' },
  RemoveMember: { group: 'g1', name: 'broker-9', force: false },
  SetMemberMode: { group: 'g1', name: 'broker-9', mode: 'drained' },
  FinalizeUpgrade: { group: 'g1', format: 2 },
  RecoverGroup: { group: 'g1', dryRun: false },
  TransferLeader: { group: 'g1', name: 'broker-9' },
  SetUser: { name: 'alice', secretKey: 'a secret of alice', administrator: false, enabled: true },
  DeleteUser: { name: 'alice' },
  SetRule: { user: 'alice', rule },
  DeleteRule: { user: 'alice', rule },
  Register: {
    baseVersion: 0,
    version: 1,
    identity: {
      cluster: 'elsewhere',
      group: 'g1',
      broker: 'broker-9',
      clientAddress: '127.0.0.1:1',
      peerAddress: '127.0.0.1:2',
    },
    state: { term: 1, role: 1, leader: '' },
  },
  Watch: { cluster: 'test' },
};
