/** The AMQP and STOMP clients: how to build and run each program, and which cases it implements. */
import { fileURLToPath } from 'node:url';
import { goProgram, jvm, virtualEnv, words, type ClassicClient } from '../classic/catalog.ts';

export type JmsClient = Omit<ClassicClient, 'flotillaOnly'>;

const source = fileURLToPath(new URL('../../../../test/clients/jms', import.meta.url));
const java = jvm('jms', [`${source}/java`, `${source}/../classic/jvm/Cases.java`]);
const python = (file: string): Pick<JmsClient, 'build' | 'run'> =>
  virtualEnv('jms-python', `${source}/python`, file);

export const artemisServer: Pick<JmsClient, 'build' | 'run'> = jvm('artemis', [`${source}/artemis`], {
  main: 'Artemis',
});

// Cases start in the order listed, so the slow ones come first.
export const jmsClients: Readonly<Record<string, JmsClient>> = {
  'qpid-jms': {
    title: 'qpid-jms-client 2.10.0',
    ...java,
    cases: words(`
      heartbeat throwing-listener short-connections selector delay queue competing no-wait browser queue-selector request temporary bodies headers
      large expiry fifo ack-modes redelivery dead-letters commit rollback topic topic-rollback bad-selector durable shared
      shared-durable client-id oversized message-group wildcard large-transaction selector-types durable-no-local
      selector-headers browser-headers closed-consumer rollback-order crossing acl wrong-secret tls missing-topic
      duplicate-id scheduled-delay failover failover-manual failover-durable failover-follower failover-transacted`),
  },
  'spring-jms': {
    title: 'spring-jms 7.0.11 with qpid-jms-client 2.10.0',
    ...java,
    cases: words(`
      template send-and-receive receive-selected listener listener-shared listener-rollback transaction-manager
      failover-listener failover-template`),
  },
  camel: {
    title: 'camel-amqp 4.17.0',
    ...jvm('jms-camel', [`${source}/camel`, `${source}/../classic/jvm/Cases.java`]),
    cases: words('queue topic request same-name'),
  },
  'go-amqp': {
    title: 'go-amqp 1.7.0',
    ...goProgram('jms-go', `${source}/go`),
    cases: words('queue topic selector redelivery request'),
  },
  'spring-stomp': {
    title: 'the STOMP broker relay of spring-messaging 7.0.11',
    ...jvm('spring-stomp', [`${source}/relay`, `${source}/../classic/jvm/Cases.java`], { main: 'Relay' }),
    cases: words('user-destinations broadcast'),
  },
  proton: {
    title: 'python-qpid-proton 0.40.0',
    ...python('proton_tour.py'),
    cases: words(
      'queue bodies topic durable browser redelivery request rollback crossing acl wrong-secret tls failover',
    ),
  },
  'stomp-py': {
    title: 'stomp.py 9.0.0',
    ...python('stomp_tour.py'),
    cases: words(
      'heartbeat queue bodies topic durable ack-modes nack broken-connection commit aborted-ack crossing acl wrong-secret tls failover',
    ),
  },
};

/** The cases in which Flotilla differs from Artemis on purpose, with the failure that Artemis must produce. */
export const artemisFailures: Readonly<Record<string, string>> = {
  oversized: 'a body of 5 MiB was accepted',
  wildcard: 'a wildcard address was accepted',
  'large-transaction': 'a transaction of 1,025 messages was accepted',
  'selector-headers': 'expected wanted, got last',
  'aborted-ack': "expected ['m'], got ['next']",
  nack: "expected ['m'], got ['next']",
};
