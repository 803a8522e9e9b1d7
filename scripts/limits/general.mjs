// The sections of the limits page that are not about one protocol. tables.mjs explains their form.
import { membersMax } from '../../dist/src/broker/members/member-admin.js';
import { fileNameBytesMax } from '../../dist/src/commitlog/format/paths.js';
import { relayedCallsMax } from '../../dist/src/fronts/native/admin/relay.js';
import { pendingMax as pendingRequests } from '../../dist/src/gateway/classic/pending-requests.js';
import { topicsPerStreamMax } from '../../dist/src/gateway/clients/publishers.js';
import { limits } from '../../dist/src/gateway/validate/limits.js';
import { groupCharsMax, topicCharsMax } from '../../dist/src/gateway/validate/names.js';
import { userCharsMax } from '../../dist/src/model/identity/access.js';
import { auditPageMax } from '../../dist/src/model/identity/audit.js';
import { commitLimits } from '../../dist/src/model/commit-limits.js';
import { deadLetterLimits } from '../../dist/src/model/dead-letters.js';
import { prefixQuotasMax } from '../../dist/src/model/prefix-quotas.js';
import { deviceLimits } from '../../dist/src/model/identity/devices.js';
import { groupLimits } from '../../dist/src/model/groups.js';
import { searchLimits } from '../../dist/src/model/message/message-search.js';
import { traceLimits } from '../../dist/src/model/message/message-trace.js';
import { packLimits } from '../../dist/src/model/message/pack/layout.js';
import { sliceCount, topicQueuesMax } from '../../dist/src/model/placement.js';
import { listedRowsMax } from '../../dist/src/model/sessions/listing.js';
import { registrationLimits } from '../../dist/src/proto/namesrv.js';
import { defaultMaxBrokers } from '../../dist/src/namesrv/registry.js';
import { deliveryMemoryLimits } from '../../dist/src/net/memory/delivery-memory.js';
import { uploadLimits } from '../../dist/src/net/memory/uploads.js';
import { fileRequestsMax } from '../../dist/src/object-store/file/file-store.js';
import { bytesPerSecondMin, requestTimeoutMs } from '../../dist/src/object-store/requests.js';
import { connectionsMax } from '../../dist/src/object-store/s3/messages.js';
import { defaultLimits as store } from '../../dist/src/store/limits.js';
import { growthsMax } from '../../dist/src/store/topics/growth.js';
import { fieldLimits } from '../../dist/src/bytes/request-reader.js';
import { groupFilterLimits } from '../../dist/src/model/filter/group-filters.js';
import { defaultFilterTurnUnits } from '../../dist/src/model/filter/filter-scheduler.js';
import { waitingRequestsMax } from '../../dist/src/net/slots.js';
import { quotaNames, quotaSpecs, shareName } from '../../dist/src/config/quotas.js';

export const generalSections = [
  {
    title: 'Messages',
    note: 'These limits apply to the SDK and to RocketMQ gRPC clients. The other protocols have their own sections below.',
    parts: [
      [
        limits,
        {
          bodyBytes: 'Message body, after any compression',
          userProperties: 'User properties per message',
          propertyBytes: 'User properties, tag and keys together',
          systemPropertyBytes: 'System properties',
          messageGroupBytes: 'A message group name must be shorter than',
          delayMs: 'Delivery delay, unless you change `messages.maxDelay`',
          messagesPerRequest: 'Messages per send request or produce frame',
          requestBytes: 'All messages of one request together',
        },
      ],
      [
        fieldLimits,
        {
          message: 'Protobuf fields per message, at all depths',
          batch: 'Protobuf fields of all messages or acknowledgements of a request',
          request: 'Protobuf fields of most other requests',
        },
      ],
      [packLimits, { messages: 'Messages per pack (producer batch)', bytes: 'Size of a pack' }],
      [{ pendingRequests }, { pendingRequests: 'Requests that await a reply, per server; 80 % per topic' }],
    ],
  },
  {
    title: 'Memory',
    note: 'These limits apply to all protocols, but only while the [memory budget](../flow-control.md#memory) is short.',
    parts: [
      [
        deliveryMemoryLimits,
        {
          smallBytes: 'Batch of deliveries from which a consumer may wait for memory',
          progressBytes: 'Progress that a consumer must make while others wait',
          stallMs: 'Time in which the consumer must make that progress',
          overrunStallMs: 'The same while deliveries exceed their limit by a quarter',
        },
      ],
      [
        uploadLimits,
        {
          smallBytes: 'Request that never waits for memory',
          mediumBytes: 'Request that does not wait behind larger ones',
          inFlightBytes: 'Sends in flight at which large uploads are throttled',
          progressBytes: 'Progress that an upload must make while others wait',
          stallMs: 'Time in which it must make that progress',
        },
      ],
    ],
  },
  {
    title: 'Names',
    note: 'The names of topics and consumer groups consist of ASCII letters, digits, `_`, `-`, `%` and `|`. A namespace cannot contain `%`.',
    parts: [
      [
        { topicCharsMax, groupCharsMax, fileNameBytesMax, userCharsMax },
        {
          topicCharsMax: 'Topic name or namespace',
          groupCharsMax: 'Consumer group name',
          fileNameBytesMax:
            'Topic or dead-letter topic name with its namespace, where `%` and `|` count as three bytes',
          userCharsMax: 'User name',
        },
      ],
      [deviceLimits, { nameBytes: 'Name of an MQTT device', passwordBytes: 'Password of an MQTT device' }],
      [limits, { clientIdChars: 'Client id', attemptIdChars: 'Receive attempt id' }],
    ],
  },
  {
    title: 'Cluster',
    note: '[Flow control](../flow-control.md) lists the limits on requests in flight, which cause temporary refusals under load.',
    parts: [
      [{ prefixQuotasMax }, { prefixQuotasMax: 'Quotas on name prefixes' }],
      [
        store,
        {
          maxResumedBytes: 'Total size of the sessions that one request resumes',
          maxRulesPerUser: 'Access rules per user',
          maxPendingDelays: '[Delayed messages in memory](messages.md#delayed-messages) per broker group',
          dedupWindow: 'Message ids per broker group for [deduplication](resources.md#deduplication-window)',
          maxPendingBytes: "Requests that wait for a leader's log; less than half per topic",
          maxWaitingPolls: "Brokers' own long polls of each kind at a leader",
        },
      ],
      [
        { topicQueuesMax, growthsMax, sliceCount, membersMax, defaultMaxBrokers },
        {
          topicQueuesMax: 'Queues per topic and broker group',
          growthsMax: "Increases of a FIFO topic's queue count, until retention deletes the earlier messages",
          sliceCount: 'Slices (hash slots) that the broker groups of a multi-group topic share',
          membersMax: 'Members per broker group, including learners',
          defaultMaxBrokers: 'Brokers that can register with a NameServer',
        },
      ],
      [
        registrationLimits,
        {
          fields: "Protobuf fields in a broker's registration",
          messages: 'Topics and placements in a registration',
        },
      ],
    ],
  },
  {
    title: 'Quotas',
    note: 'These are the defaults of the tables that a broker group shares. One user, topic or consumer group may take 80 % of a table, unless you set the key of its share. Users and devices count for the whole cluster and have no shares, because only administrators can add them. [Flow control](../flow-control.md#table-quotas) explains what happens at a limit.',
    header: ['limit', 'value', 'key', 'share'],
    parts: quotaNames.map((name) => {
      const { noun } = quotaSpecs[name];
      const keys = [name, shareName(name)].map((key) => (key === undefined ? '' : `\`limits.${key}\``));
      return [store.quotas, { [name]: noun[0].toUpperCase() + noun.slice(1) }, keys];
    }),
  },
  {
    title: 'Consumers',
    note: 'The [consumer reference](consumers.md) explains leases and retry policies.',
    parts: [
      [
        store,
        {
          maxLeasesPerQueue:
            'Unacknowledged messages per consumer group and queue, without retries (`limits.leasesPerQueue`)',
          maxWaitingPerQueue:
            'Blocked FIFO messages per consumer group and queue, at which delivery pauses (`limits.blockedPerQueue`)',
        },
      ],
      [
        limits,
        {
          receiveBatch: 'Messages per receive; larger requests are capped',
          pushBatch: 'Messages per receive of a [fast push consumer](consumers.md#batch-size)',
          pollMs: 'Long poll; longer requests are capped',
          ackEntries: 'Entries per AckMessage request',
          invisibleMinMs: 'Minimum invisible time of a receive',
          invisibleMaxMs: 'Invisible time',
          autoRenewMaxMs: 'Duration of an auto-renewed lease',
          clientAliveMs:
            "Time from a client's last request or heartbeat until its auto-renewed leases expire",
          afterGoodbyeMs: "Time from a client's announced shutdown until its auto-renewed leases expire",
          lostResponsesMs:
            "Leases are not renewed if granted within this time before the loss of the leader or the client's server",
          lostResponsesAfterConnectionMs:
            "Leases are not renewed if granted within this time before the client's Telemetry stream breaks",
          clientsWithLeases: 'Clients whose leases a leader renews, of which one user may take 80 %',
          groupAttempts: 'Delivery attempts that a consumer group can configure',
          groupRetryDelays: 'Delays in a retry policy',
          groupRetryDelayMs: 'One delay in a retry policy',
        },
      ],
      [groupLimits, { multiplier: 'Multiplier of an exponential retry policy' }],
    ],
  },
  {
    title: 'Filters',
    note: 'These limits apply to [filters and JMS selectors](filters.md).',
    parts: [
      [
        limits,
        {
          filterChars: 'Filter expression',
          filterTerms: 'Properties, values and NULL tests in an SQL filter',
          filterDepth: 'Nesting depth of parentheses, NOT and signs',
          filterPatternChars: 'All LIKE patterns of a filter together',
        },
      ],
      [
        store,
        {
          selectorWindow:
            'Undelivered messages per queue that JMS selectors or message groups can skip (`limits.selectorWindow`)',
          filterWindow:
            'Messages per queue that wait for another filter (`limits.filterWindow`; FIFO: as for selectors), and dead letters per expired filter',
        },
      ],
      [
        groupFilterLimits,
        {
          filters: 'Different filters per consumer group and topic, and as many expired ones',
          totalChars: 'Total length of those filters',
        },
      ],
      [
        { defaultFilterTurnUnits },
        {
          defaultFilterTurnUnits:
            'Work units of each [cost class](filters.md#expensive-filters) per turn of the event loop; searching one character costs 4 or more',
        },
      ],
    ],
  },
  {
    title: 'Transactions',
    note: 'For JMS and STOMP transactions, see [destinations](#destinations).',
    parts: [
      [
        store,
        {
          maxChecks: 'Checks before a transaction expires',
          maxTransactionAgeMs: 'Age at which a transaction expires, unless you change `transactions.maxAge`',
        },
      ],
      [limits, { recoveryMs: 'Delay that a producer can request before the first check' }],
      [{ topicsPerStreamMax }, { topicsPerStreamMax: 'Topics for which one gRPC producer receives checks' }],
      [
        commitLimits,
        {
          messages: 'Sends, and separately acknowledgements, per `ackAndSend`',
          bytes: 'All messages of one `ackAndSend` together',
        },
      ],
    ],
  },
  {
    title: "The archive's store",
    note: 'A request that exceeds a limit fails with `STORAGE_FAILED`. A request to an S3 service makes up to three attempts within its timeout.',
    parts: [
      [
        { connectionsMax, fileRequestsMax, waitingRequestsMax, requestTimeoutMs, bytesPerSecondMin },
        {
          connectionsMax: 'Concurrent requests to an `s3://` URL, beyond which requests wait',
          fileRequestsMax: 'The same for all `file://` URLs of a process together',
          waitingRequestsMax: 'Waiting requests',
          requestTimeoutMs: 'Timeout of the wait, and separately of the request',
          bytesPerSecondMin: "Transferred data that extends a request's timeout by one second",
        },
      ],
    ],
  },
  {
    title: 'Administration',
    note: 'The [audit log](permissions.md#audit-retention), the [dashboard](dashboard.md) and the [list of clients](dashboard.md#connected-clients) also limit how much they keep.',
    parts: [
      [
        searchLimits,
        {
          messages: 'Messages per search response',
          textBytes: 'Text to find in message bodies',
          lookedAt: 'Messages that a search examines before it returns a cursor',
          readBytes: 'Log that a search reads before it returns a cursor',
        },
      ],
      [
        traceLimits,
        { copies: 'Copies of a message that a trace follows', steps: 'Steps that a trace shows' },
      ],
      [deadLetterLimits, { pageDeadLetters: 'Dead letters per response' }],
      [
        { auditPageMax, listedRowsMax, relayedCallsMax },
        {
          auditPageMax: 'Audit records per response',
          listedRowsMax: 'Sessions or retained messages per response',
          relayedCallsMax: 'Concurrent admin calls that a server relays; 80 % per user',
        },
      ],
    ],
  },
];
