import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { pino, type Logger } from 'pino';
import { Broker } from '../../src/broker/broker.ts';
import { connect, type Flotilla } from '../../src/client/index.ts';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { HeldPorts } from '../../src/local-cluster/ports.ts';
import {
  optionalAddresses,
  optionalProtocols,
  type OptionalAddresses,
  type OptionalProtocol,
} from '../../src/net/optional-ports.ts';
import { ScaledClock, slowRate } from '../support/scaled-clock.ts';
import { tempDir } from '../support/temp-dir.ts';

/** The administrator of a broker that was started with `hasUsers`. */
export const root = { accessKey: 'root', secretKey: 'a-secret-of-enough-characters' } as const;

export interface TestBrokerOptions extends Partial<Record<OptionalProtocol, boolean>> {
  /** Enables authentication. */
  readonly hasUsers?: boolean;
  /** Slows down the gateway's clock while the broker leads, so that a busy machine cannot time out a request. */
  readonly hasSlowDeadlines?: boolean;
  /** Additional `KEY=VALUE` settings. */
  readonly sets?: readonly string[];
  readonly logger?: Logger;
  readonly parts?: Parameters<typeof Broker.start>[2];
}

/** The address of a protocol that is off is ''. */
export interface TestBroker extends OptionalAddresses<string> {
  readonly clientAddress: string;
  readonly dataDir: string;
  /** An SDK client with all rights. */
  readonly flotilla: Flotilla;
  /** Stops the broker gracefully, and starts it again with the same data and ports. */
  restart(): Promise<void>;
}

/** Starts a broker in this process, and waits until it leads. Set FLOTILLA_TEST_LOG to a log level to see its log. */
export async function startBroker(
  t: Pick<ExecutionContext, 'teardown'>,
  options: TestBrokerOptions = {},
): Promise<TestBroker> {
  const { hasUsers = false, sets = [] } = options;
  const dir = tempDir(t);
  const held = new HeldPorts();
  t.teardown(() => held[Symbol.asyncDispose]());
  const protocols = optionalProtocols.filter((protocol) => options[protocol] === true);
  const ports: number[] = [];
  while (ports.length < 2 + protocols.length) ports.push(await held.hold());
  const [clientAddress = '', peerAddress = '', ...others] = ports.map((port) => `127.0.0.1:${port}`);
  const members = [{ name: 'a', clientAddress, peerAddress }];
  const config = resolveBrokerConfig({
    env: {},
    flags: { cluster: 'test', group: 'g0', name: 'a', dataDir: join(dir, 'data'), members },
    sets: [
      'commitLog.segmentBytes=16MiB',
      'commitLog.disk.ballastBytes=1MiB',
      `listen=${clientAddress}`,
      `peerListen=${peerAddress}`,
      ...protocols.map((protocol, index) => `${protocol}.listen=${others[index]}`),
      ...(hasUsers ? authSettings(dir) : []),
      ...sets,
    ],
  });
  await held.release(ports);
  const logger = options.logger ?? pino({ level: process.env['FLOTILLA_TEST_LOG'] ?? 'silent' });
  const gatewayClock = new ScaledClock();
  const parts = { ...(options.hasSlowDeadlines === true && { gatewayClock }), ...options.parts };
  let broker = await Broker.start(config, logger, parts);
  const close = (): Promise<void> => {
    gatewayClock.runAt(1);
    return broker.close();
  };
  t.teardown(close);
  const flotilla = await connect({ addresses: clientAddress, ...(hasUsers && { credentials: root }) });
  t.teardown(() => flotilla.close());
  // A change is committed only once the broker leads.
  const leads = async (): Promise<void> => {
    await flotilla.admin.createTopic({ name: 'ready', queues: 1 }, { timeoutMs: 60_000 });
    gatewayClock.runAt(slowRate);
  };
  await leads();
  return {
    ...optionalAddresses((protocol) => others[protocols.indexOf(protocol)] ?? ''),
    clientAddress,
    dataDir: config.dataDir,
    flotilla,
    async restart() {
      await close();
      broker = await Broker.start(config, logger, parts);
      await leads();
    },
  };
}

/** Returns a function that starts one broker for all tests of a file on its first call. The broker stops after the last test. */
export function sharedBroker(options: TestBrokerOptions): () => Promise<TestBroker> {
  const teardowns: (() => unknown)[] = [];
  let broker: Promise<TestBroker> | undefined;
  test.after.always(async () => {
    for (const teardown of teardowns.reverse()) await teardown();
  });
  return () => (broker ??= startBroker({ teardown: (teardown) => void teardowns.push(teardown) }, options));
}

function authSettings(dir: string): readonly string[] {
  const [adminFile, secretsFile] = [join(dir, 'admin.key'), join(dir, 'secrets.key')];
  writeFileSync(adminFile, `${root.accessKey}:${root.secretKey}`);
  writeFileSync(secretsFile, '7e'.repeat(32));
  return ['auth.enabled=true', `auth.adminFile=${adminFile}`, `auth.secretsKeyFile=${secretsFile}`];
}
