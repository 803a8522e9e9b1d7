import { amqpQueue } from './amqp-queue.ts';
import { archive } from './archive.ts';
import { classicFailover, classicIdle } from './classic.ts';
import { classic, rocketmq } from './official-clients.ts';
import type { BenchCase } from '../support/case.ts';
import { consumeBacklog, consumeTail, endToEnd } from './consume.ts';
import { consumeStream, sdkConsume, sdkRead } from './consume-stream.ts';
import { cores } from './cores.ts';
import { dashboard } from './dashboard.ts';
import { deepBacklog } from './deep-backlog.ts';
import { features } from './features.ts';
import { failoverKill, failoverPause } from './failover.ts';
import { history } from './history.ts';
import { idle, restart } from './process.ts';
import { queueFiles } from './queue-files.ts';
import { restartLarge } from './restart-large.ts';
import { jmsSend } from './jms-send.ts';
import { kafka } from './kafka.ts';
import { manyRetries } from './many-retries.ts';
import { manyDelays } from './many-delays.ts';
import { manyTopics } from './many-topics.ts';
import { mqttFleet } from './mqtt-fleet.ts';
import { mqttLatency } from './mqtt-latency.ts';
import { mqttPublish } from './mqtt-publish.ts';
import { nats } from './nats.ts';
import { overhead } from './overhead.ts';
import { overload } from './overload.ts';
import { otherClients } from './other-clients.ts';
import { scaleOut } from './scale-out.ts';
import { sdkEndToEnd, sdkStart } from './sdk-latency.ts';
import { sdkSend } from './sdk-send.ts';
import { standby } from './standby.ts';
import { packs, stream } from './stream.ts';
import { threads } from './threads.ts';
import { tokens } from './tokens.ts';
import { fixedRateLatency, oneInFlight, unaryBatch, unarySingle } from './unary.ts';
import { wide } from './wide.ts';

/** All cases, in run order. `idle` must run on fresh brokers, and `restart` recovers the log that the other cases wrote. */
export const cases: readonly BenchCase[] = [
  idle,
  stream,
  packs,
  overhead,
  history,
  sdkSend,
  kafka,
  nats,
  mqttPublish,
  mqttFleet,
  mqttLatency,
  amqpQueue,
  jmsSend,
  classic,
  rocketmq,
  classicFailover,
  classicIdle,
  otherClients,
  unaryBatch,
  unarySingle,
  oneInFlight,
  fixedRateLatency,
  consumeTail,
  consumeBacklog,
  endToEnd,
  consumeStream,
  sdkConsume,
  sdkRead,
  sdkEndToEnd,
  sdkStart,
  features,
  threads,
  cores,
  failoverKill,
  failoverPause,
  scaleOut,
  overload,
  manyRetries,
  manyTopics,
  manyDelays,
  dashboard,
  restart,
  restartLarge,
  deepBacklog,
  queueFiles,
  archive,
  standby,
  tokens,
  wide,
];
