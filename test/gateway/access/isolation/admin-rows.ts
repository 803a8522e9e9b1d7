import { brokerGroup, userOf, type Row, type Rows, type Team } from './teams.ts';

type Request = Row<object>['request'];

function forAdministrators(request: Request, ends = 'OK'): readonly Row<object>[] {
  return [{ request, ends, isForAdministrators: true }];
}

function ignoring(request: Request): Row<object> {
  return { request, mayIgnore: true };
}

const nothing = (): object => ({});
const topic = (team: Team): object => ({ topic: team.topic });
const name = (team: Team): object => ({ name: team.topic });
const group = (team: Team): object => ({ group: team.group });
const mqttName = (team: Team): object => ({ topic: team.topic, name: 'sensor' });
const ownGroup = (): object => ({ group: brokerGroup });
const stranger = (): object => ({ group: brokerGroup, name: 'stranger' });
const settings = { type: 'MIXED', queues: 1, permission: 'READ_WRITE' };
const positions = [{ queueId: 0, queueOffset: 2 }];
const rule = (user: Team, of: Team): object => ({
  user: user.user,
  rule: { effect: 'allow', resource: 'topic', match: 'exact', name: of.topic, actions: ['sub'] },
});

function redrives(range: object): readonly Request[] {
  const from = (team: Team): object => ({ topic: team.deadLetters, brokerGroup, ...range });
  return [
    from,
    (team) => ({ ...from(team), allGroups: true }),
    (source, target) => ({ ...from(source), to: target.topic }),
  ];
}

/** The requests of `flotilla.v1.Admin`. */
export const adminRows: Rows<object> = {
  CreateTopic: [
    (team) => ({ topic: { name: team.newTopic, ...settings } }),
    (team) => ({ topic: { name: team.topic, ...settings } }),
  ],
  UpdateTopic: (team) => ({ name: team.topic, queues: 2 }),
  SpreadTopic: (team) => ({ name: team.topic, brokerGroups: [brokerGroup] }),
  DeleteTopic: [name, (team) => ({ name: team.deadLetters })],
  TopicDeletionTime: name,
  // The cluster has no archive, which the server reports only to a user who has the rights.
  RestoreTopic: [
    { request: name, ends: 'CHANGE_REFUSED' },
    {
      request: (source, target) => ({ name: source.topic, target: target.newTopic }),
      ends: 'CHANGE_REFUSED',
    },
  ],
  DescribeTopic: [name, (team) => ({ name: team.topic, sinceMs: 1 })],
  ListTopics: nothing,
  TopicTotals: () => ({ brokerGroup }),
  TopicSizes: [nothing, topic],

  DescribeGroup: [group, (team) => ({ group: team.group, settingsOnly: true })],
  ListGroups: nothing,
  SetGroup: (team) => ({
    group: team.group,
    settings: { maxAttempts: 3, retryDelaysMs: [1000], consumeFrom: 'earliest' },
  }),
  DeleteGroup: (team) => ({ group: team.idleGroup }),
  DeleteGroupOffsets: [ignoring((one, other) => ({ group: one.idleGroup, topic: other.topic }))],
  ResetGroup: [
    (one, other) => ({ group: one.idleGroup, topic: other.topic, positions }),
    (one, other) => ({ group: one.idleGroup, topic: other.topic, positions, dryRun: true }),
  ],
  PurgeGroup: [
    (one, other) => ({ group: one.idleGroup, topic: other.topic, positions }),
    (one, other) => ({
      group: one.group,
      topic: other.deadLetters,
      brokerGroup,
      positions: [{ queueOffset: 1 }],
    }),
  ],
  RetryGroup: [ignoring((one, other) => ({ group: one.group, topic: other.topic, positions: [{ to: 1 }] }))],
  RemoveExpiredFilters: [ignoring((one, other) => ({ group: one.group, topic: other.topic }))],
  ListDeadLetters: nothing,
  ReadDeadLetters: (team) => ({ topic: team.deadLetters, brokerGroup, until: 1, max: 1 }),
  Redrive: redrives({ until: 1, max: 1 }),
  RedriveOne: redrives({ offset: 0 }),

  SearchMessages: [
    (team) => ({ topic: team.topic, key: 'key' }),
    ignoring((team) => ({ messageId: team.messageId })),
    ignoring((team) => ({ messageId: team.messageId, max: 1 })),
  ],
  ScanMessages: (team) => ({ search: { topic: team.topic }, text: 'body' }),
  ListDelayedMessages: topic,
  TraceMessage: [
    ignoring((team) => ({ messageId: team.messageId })),
    ignoring((one, other) => ({ topic: one.topic, messageId: other.messageId })),
  ],
  ReadQueue: (team) => ({ topic: team.topic, maxMessages: 10 }),
  ImportMessages: forAdministrators((team) => ({
    topic: team.topic,
    mode: 'append',
    messages: [{ body: Buffer.from('body'), source: 'old', properties: [{ name: 'UNIQ_KEY', value: 'id' }] }],
  })),

  ClusterStatus: nothing,
  History: [nothing, topic, group],
  ListClients: [nothing, ignoring(topic), ignoring((team) => ({ group: team.classicGroup }))],
  WhoAmI: nothing,
  ListLoginProviders: nothing,

  ListSessions: (team) => ({ topic: team.topic, limit: 10 }),
  DescribeSession: mqttName,
  DeleteSession: mqttName,
  // The leader refuses this request, because no session waits for missing messages.
  SkipMissingMessages: [{ request: (team) => ({ topic: team.topic, below: 1 }), ends: 'INVALID_ARGUMENT' }],
  ListRetained: (team) => ({ topic: team.topic, limit: 10 }),
  DeleteRetained: mqttName,

  ListQuotas: [nothing, ignoring((team) => ({ prefix: `${team.prefix}-` }))],
  SetQuota: forAdministrators((team) => ({ prefix: `${team.prefix}-`, maxTopics: 50 })),
  DeleteQuota: forAdministrators((team) => ({ prefix: `${team.prefix}-` })),

  ListUsers: forAdministrators(nothing),
  CompareSecrets: forAdministrators((team) => ({ users: [userOf(team.user)] })),
  SetUser: forAdministrators((team) => ({ ...userOf(team.user), administrator: true })),
  SetUserSecrets: forAdministrators((team) => ({ name: team.user, enabled: true, noSecret: true })),
  DeleteUser: forAdministrators((team) => ({ name: team.user })),
  EvictUser: forAdministrators((team) => ({ name: team.user })),
  SetRule: forAdministrators(rule),
  DeleteRule: forAdministrators(rule),
  ImportDevices: forAdministrators((team) => ({
    user: team.user,
    devices: [{ name: team.clientId, password: 'the password of the sensor' }],
  })),
  ListDevices: forAdministrators((team) => ({ user: team.user })),
  CompareDevicePasswords: forAdministrators((team) => ({
    user: team.user,
    names: [team.clientId],
    password: 'NULL',
  })),
  DeleteDevices: forAdministrators((team) => ({ user: team.user, names: [team.clientId] })),
  ListAuditRecords: forAdministrators(() => ({ limit: 10 })),

  // The changes among these calls are refused or have no effect, so that the cluster survives the administrator's request.
  ForgetBrokerGroup: forAdministrators(() => ({ name: brokerGroup }), 'CHANGE_REFUSED'),
  SetBrokerGroupMode: forAdministrators(() => ({ name: brokerGroup, mode: 'open' })),
  BrokerGroupRemains: forAdministrators(() => ({ name: brokerGroup })),
  BrokerStatus: forAdministrators(nothing),
  BrokerConfig: forAdministrators(nothing),
  Disconnect: forAdministrators(() => ({ address: 'no connection' })),
  NameServerStatus: forAdministrators(nothing, 'INVALID_ARGUMENT'),
  DescribeLog: forAdministrators(ownGroup),
  ReadLog: forAdministrators(() => ({ group: brokerGroup, of: 'log', index: 1, bytes: 1024 })),
  RelocateArchive: forAdministrators(ownGroup),
  GroupMembers: forAdministrators(ownGroup),
  AddMember: forAdministrators(stranger, 'INVALID_ARGUMENT'),
  PromoteMember: forAdministrators(stranger, 'MEMBER_NOT_FOUND'),
  RemoveMember: forAdministrators(stranger, 'MEMBER_NOT_FOUND'),
  SetMemberMode: forAdministrators(() => ({ ...stranger(), mode: 'open' }), 'MEMBER_NOT_FOUND'),
  TransferLeader: forAdministrators(() => ({ group: brokerGroup, target: 'broker-0' })),
  FinalizeUpgrade: forAdministrators(() => ({ group: brokerGroup, format: 1 })),
  RecoverGroup: forAdministrators(() => ({ group: brokerGroup, dryRun: true })),
  AcceptRollback: forAdministrators(stranger, 'INVALID_ARGUMENT'),
};
