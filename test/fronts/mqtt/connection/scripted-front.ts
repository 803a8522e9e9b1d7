import { setMaxListeners } from 'node:events';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { done, refused, unknown, type Outcome } from '../../../../src/errors/outcome.ts';
import { Connection } from '../../../../src/fronts/mqtt/connection/connection.ts';
import type { FrontContext } from '../../../../src/fronts/mqtt/connection/context.ts';
import { ConnectionHolder } from '../../../../src/fronts/mqtt/connection/holder.ts';
import { logIn } from '../../../../src/fronts/mqtt/connection/login.ts';
import { problems } from '../../../../src/fronts/mqtt/connection/problems.ts';
import { SendEncoder } from '../../../../src/fronts/mqtt/connection/sends.ts';
import type { Subscribers } from '../../../../src/fronts/mqtt/delivery/contracts.ts';
import { ClientLog } from '../../../../src/fronts/mqtt/events/client-log.ts';
import type { Link } from '../../../../src/fronts/mqtt/wire/link.ts';
import type { Connect, Problem, Publish } from '../../../../src/fronts/mqtt/wire/packets.ts';
import type { CallLimits } from '../../../../src/gateway/call-limits.ts';
import { Gateway } from '../../../../src/gateway/gateway.ts';
import type { SessionStore } from '../../../../src/gateway/sessions/session-store.ts';
import { prepareEncoded } from '../../../../src/gateway/validate/prepare-encoded.ts';
import { validated } from '../../../../src/gateway/validate/rejected.ts';
import { MqttMetrics } from '../../../../src/metrics/mqtt.ts';
import type { MemberMode } from '../../../../src/model/members.ts';
import { readMqttMessages } from '../../../../src/model/mqtt/records.ts';
import type {
  OpenSessionsRequest,
  OpenSessionsResult,
  StepRequest,
  StepResult,
  WatchSessionsResult,
} from '../../../../src/model/sessions/requests.ts';
import { systemClock } from '../../../../src/runtime/clock.ts';
import { FakeBackend } from '../../../support/fake-backend.ts';

/** The calls of one kind that wait for the test to respond to them. */
class Calls<Request, Result> {
  readonly waiting: { request: Request; respond: (outcome: Outcome<Result>) => void }[] = [];

  readonly call = (request: Request, { signal }: CallLimits): Promise<Outcome<Result>> =>
    new Promise((respond) => {
      signal.addEventListener('abort', () => respond(unknown('aborted')));
      this.waiting.push({ request, respond });
    });

  async next(): Promise<{ request: Request; respond(outcome: Outcome<Result>): Promise<void> }> {
    for (;;) {
      const call = this.waiting.shift();
      if (call !== undefined)
        return { request: call.request, respond: (outcome) => (call.respond(outcome), setImmediate()) };
      await setTimeout(1);
    }
  }
}

/** Records what the connection sends, as text such as `puback 1` or `close 0x97`. */
export class RecordingLink implements Link {
  readonly versionName = '5.0';
  readonly remoteAddress = '127.0.0.1:1';
  readonly transport = 'tcp';
  readonly isFull = false;
  readonly admit = (): boolean => true;
  readonly version: Link['version'];
  readonly sent: string[] = [];
  isPaused = false;
  hasPendingDisconnect = false;
  #isClosed = false;

  constructor(version: Link['version']) {
    this.version = version;
  }

  accept = (): void => this.#record('connack');
  publish = (): boolean => true;
  acknowledge = (type: string, id: number, problem?: Problem): void => this.#record(`${type} ${id}`, problem);
  respond = (type: string): void => this.#record(type);
  takeSubscriptionChange = (): undefined => undefined;
  pause = (): void => void (this.isPaused = true);
  resume = (): void => void (this.isPaused = false);

  close(problem?: Problem): void {
    this.#record('close', problem);
    this.#isClosed = true;
  }

  #record(text: string, problem?: Problem): void {
    if (!this.#isClosed)
      this.sent.push(problem === undefined ? text : `${text} 0x${problem.code.toString(16)}`);
  }
}

export interface ScriptedClient {
  readonly connection: Connection;
  readonly link: RecordingLink;
}

const ignore = (): void => undefined;
const unused = (): Promise<Outcome<never>> => Promise.resolve(refused('UNSUPPORTED', 'not scripted'));

/** A holder whose leader is played by the test. */
export class ScriptedFront implements Disposable {
  readonly opens = new Calls<Omit<OpenSessionsRequest, 'topic'>, OpenSessionsResult>();
  readonly steps = new Calls<Omit<StepRequest, 'topic'>, StepResult>();
  readonly watches = new Calls<object, WatchSessionsResult>();
  readonly warnings: object[] = [];
  readonly holder: ConnectionHolder;
  readonly #context: FrontContext;
  readonly #stopped = new AbortController();
  #epoch = 0;

  constructor(mode: MemberMode = 'open') {
    setMaxListeners(0, this.#stopped.signal);
    const store: SessionStore = {
      clock: systemClock,
      topic: 'mqtt',
      ensureTopic: () => Promise.resolve(done(null)),
      prepare: (encoded) => validated(() => prepareEncoded(encoded, Date.now())),
      open: this.opens.call,
      step: this.steps.call,
      watch: this.watches.call,
      readRetained: unused,
      read: unused,
      formatGap: () => undefined,
      readEvents: unused,
      reportRefusals: unused,
    };
    const subscribers: Subscribers = {
      attach: () => ({
        hasSubscriptions: false,
        subscribe: ignore,
        unsubscribe: ignore,
        acknowledge: ignore,
        drained: ignore,
        detach: () => ({ position: 7 }),
      }),
      nextMark: () => undefined,
      close: ignore,
    };
    this.#context = {
      gateway: new Gateway({ backend: new FakeBackend([]), mode: () => mode }),
      store,
      encoder: new SendEncoder(store),
      metrics: new MqttMetrics(),
      brokerName: 'a',
      maxSessionExpiryMs: 60_000,
      maxRetainedBytes: Infinity,
      willGraceMs: 30_000,
      discardsDenied: false,
      countDiscard: () => undefined,
      logger: { warn: ignore, error: ignore },
      clientLog: new ClientLog({
        store,
        logger: { warn: (fields) => void this.warnings.push(fields), error: ignore },
        brokerName: 'a',
        signal: this.#stopped.signal,
      }),
      signal: this.#stopped.signal,
      createSubscribers: () => subscribers,
    };
    this.holder = new ConnectionHolder(this.#context);
  }

  /** Sends a CONNECT, without responding to the open request. */
  apply(clientId: string, version: Link['version'] = 5): ScriptedClient {
    const link = new RecordingLink(version);
    const connect: Connect = {
      type: 'connect',
      version,
      clientId,
      isClean: false,
      keepAliveSeconds: 0,
      userName: undefined,
      password: undefined,
      will: undefined,
      sessionExpirySeconds: 60,
      receiveMaximum: 10,
    };
    const caller = this.#context.gateway.authenticate(undefined, {
      protocol: 'mqtt',
      address: link.remoteAddress,
    });
    const login = logIn(this.#context, caller, connect);
    if ('code' in login) throw new Error(login.text);
    return {
      link,
      connection: new Connection({ context: this.#context, holder: this.holder, link, connect, login }),
    };
  }

  /** Grants the next open request. Epochs start at 1. */
  async grant(): Promise<void> {
    const call = await this.opens.next();
    const { holder, opens } = call.request;
    const sessions = opens.map(({ name, user, expiryMs }) => {
      this.#epoch += 1;
      return { name, user, holder, epoch: this.#epoch, expiryMs, position: undefined, fields: [] };
    });
    await call.respond(done(sessions.map((session) => ({ kind: 'opened', session, isResumed: false }))));
  }

  async connect(clientId: string, version?: Link['version']): Promise<ScriptedClient> {
    const client = this.apply(clientId, version);
    await this.grant();
    client.link.sent.length = 0;
    return client;
  }

  [Symbol.dispose](): void {
    this.holder.end(problems.stopping);
    this.#stopped.abort();
  }
}

export function stepResult(objections: Partial<StepResult> = {}): Outcome<StepResult> {
  return done({ stale: [], oversizedChanges: [], oversizedRetained: [], ...objections });
}

/** Returns a QoS 1 PUBLISH whose topic name is `m/ID`. */
export function publish(id: number, fields: Partial<Publish> = {}): Publish {
  const content = { payload: Buffer.from('x'), properties: Buffer.alloc(0), expirySeconds: undefined };
  return { type: 'publish', id, name: `m/${id}`, qos: 1, retain: false, ...content, ...fields };
}

export function namesIn({ sends }: Pick<StepRequest, 'sends'>): string[] {
  return sends.flatMap(({ records }) => readMqttMessages(records).map(({ name }) => name));
}
