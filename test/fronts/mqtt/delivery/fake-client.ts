import type {
  Progress,
  Subscriber,
  Subscribers,
  SubscribersOptions,
} from '../../../../src/fronts/mqtt/delivery/contracts.ts';
import { createSubscribers } from '../../../../src/fronts/mqtt/delivery/subscribers.ts';
import type { DeliveryOptions, Link } from '../../../../src/fronts/mqtt/wire/link.ts';
import type {
  Acknowledgement,
  Problem,
  SubscriptionRequest,
} from '../../../../src/fronts/mqtt/wire/packets.ts';
import type { FakeStore } from './fake-store.ts';

/** One run of a broker. Its saves and marks are committed in order, when the test says so. */
export class FakeBroker {
  readonly subscribers: Subscribers;
  readonly clients = new Set<FakeClient>();
  readonly commits: ((isAcknowledged: boolean) => void)[] = [];
  commitsAtOnce = true;

  constructor(store: FakeStore, options?: Partial<SubscribersOptions>) {
    this.subscribers = createSubscribers(store, { wallMs: Date.now, ...options });
  }

  propose(commit: (isAcknowledged: boolean) => void): void {
    this.commits.push(commit);
    if (this.commitsAtOnce) setImmediate(() => this.commit());
  }

  commit(count = Infinity, isAcknowledged = true): void {
    for (const commit of this.commits.splice(0, count)) commit(isAcknowledged);
  }

  mark(): void {
    const mark = this.subscribers.nextMark();
    if (mark === undefined) return;
    this.propose(() => {
      for (const { row } of this.clients)
        if (row.followsMark && row.position !== undefined) row.position = Math.max(row.position, mark);
    });
  }

  /** Loses the uncommitted saves, and the packets on the wire. */
  crash(): void {
    this.commits.length = 0;
    this.subscribers.close();
    for (const client of this.clients) client.cut();
  }
}

export interface Received extends DeliveryOptions {
  readonly offset: number;
}

type Packet = Received | { readonly pubrel: number };

/** An MQTT client with its session row. It follows the receiver's side of the protocol when `read` is called. */
export class FakeClient {
  readonly id: string;
  readonly row = {
    position: undefined as number | undefined,
    followsMark: false,
    fields: [] as Buffer[],
    expiryMs: 1,
  };
  /** The packets that the client has yet to read. */
  readonly wire: Packet[] = [];
  /** What the application has received. */
  readonly received: Received[] = [];
  readonly responses: (readonly (number | Problem)[])[] = [];
  isPersistent = true;
  receiveMaximum = 65_535;
  wireLimit = Infinity;
  maxPayload = Infinity;
  isSessionFull = false;
  readonly refusedFilters: string[] = [];
  saves = 0;
  mostInFlight = 0;
  problem: Problem | undefined;
  subscriber: Subscriber | undefined;
  #broker: FakeBroker | undefined;
  readonly #inFlight = new Set<number>();
  readonly #awaitingRelease = new Set<number>();

  constructor(id: string) {
    this.id = id;
  }

  get offsets(): number[] {
    return this.received.map(({ offset }) => offset);
  }

  connect(broker: FakeBroker): this {
    const { row } = this;
    let subscriber: Subscriber | undefined;
    const isOpen = (): boolean => subscriber === undefined || subscriber === this.subscriber;
    row.followsMark = false;
    this.#broker = broker;
    broker.clients.add(this);
    this.subscriber = subscriber = broker.subscribers.attach(
      {
        link: this.#link(isOpen),
        clientId: this.id,
        isPersistent: this.isPersistent,
        receiveMaximum: this.receiveMaximum,
        maySubscribe: (filter) => !filter.startsWith('secret'),
        onSubscribeRefused: (filter) => void this.refusedFilters.push(filter),
        mayReceive: (name) => !name.startsWith('secret'),
        save: (progress, then) => {
          this.saves += 1;
          broker.propose((isAcknowledged) => {
            if (!this.isSessionFull) this.#store(progress);
            if (isAcknowledged) then?.(!this.isSessionFull);
          });
        },
      },
      { ...row, fields: [...row.fields], name: this.id, user: '', holder: 'b/1', epoch: 1 },
    );
    return this;
  }

  disconnect(): void {
    const progress = this.subscriber?.detach();
    this.cut();
    this.#broker?.commit();
    if (progress !== undefined) this.#store(progress);
    this.#broker?.clients.delete(this);
  }

  cut(): void {
    this.subscriber = undefined;
    this.wire.length = 0;
    this.#inFlight.clear();
  }

  subscribe(filters: readonly string[], options: Partial<SubscriptionRequest> = {}): Promise<void> {
    const defaults = {
      qos: 1,
      noLocal: false,
      retainAsPublished: false,
      retainHandling: 0,
      identifier: 0,
    } as const;
    const subscriptions = filters.map((filter) => ({ ...defaults, filter, ...options }));
    return new Promise((resolve) =>
      this.subscriber?.subscribe([{ type: 'subscribe', id: 1, subscriptions }], resolve),
    );
  }

  unsubscribe(...filters: string[]): Promise<void> {
    return new Promise((resolve) =>
      this.subscriber?.unsubscribe([{ type: 'unsubscribe', id: 1, filters }], resolve),
    );
  }

  /** @param responds false if the client's responses are lost, which the end of the connection must follow */
  read(count = Infinity, responds = true): void {
    const wasFull = this.wire.length >= this.wireLimit;
    for (const packet of this.wire.splice(0, count)) {
      const response = this.#receive(packet);
      if (response === undefined) continue;
      if (response.type !== 'pubrec') this.#inFlight.delete(response.id);
      if (responds) this.subscriber?.acknowledge(response);
    }
    if (wasFull && this.wire.length < this.wireLimit) this.subscriber?.drained();
  }

  #receive(packet: Packet): Acknowledgement | undefined {
    if ('pubrel' in packet) {
      this.#awaitingRelease.delete(packet.pubrel);
      return { type: 'pubcomp', id: packet.pubrel, code: 0 };
    }
    const { qos, id } = packet;
    if (qos < 2 || !this.#awaitingRelease.has(id)) this.received.push(packet);
    if (qos === 2) this.#awaitingRelease.add(id);
    return qos === 0 ? undefined : { type: qos === 1 ? 'puback' : 'pubrec', id, code: 0 };
  }

  #store({ position, followsMark, fields, expiryMs }: Progress): void {
    const { row } = this;
    if (position !== undefined) row.position = position ?? undefined;
    row.followsMark = followsMark ?? row.followsMark;
    row.expiryMs = expiryMs ?? row.expiryMs;
    for (const [index, field] of (fields ?? []).entries()) if (field !== undefined) row.fields[index] = field;
  }

  #link(isOpen: () => boolean): Link {
    const isFull = (): boolean => this.wire.length >= this.wireLimit;
    const unused = (): void => {
      throw new Error('delivery must not call this method');
    };
    return {
      version: 5,
      versionName: '5.0',
      remoteAddress: '',
      transport: 'tcp',
      hasPendingDisconnect: false,
      takeSubscriptionChange: () => undefined,
      admit: () => true,
      get isFull() {
        return isFull();
      },
      accept: unused,
      pause: unused,
      resume: unused,
      publish: ({ offset, payload }, { qos, id, isDuplicate, retain, subscriptionIds }) => {
        if (payload.length > this.maxPayload) return false;
        if (!isOpen()) return true;
        this.wire.push({ offset, qos, id, isDuplicate, retain, subscriptionIds });
        if (qos > 0) this.mostInFlight = Math.max(this.mostInFlight, this.#inFlight.add(id).size);
        return true;
      },
      acknowledge: (_type, id) => void (isOpen() && this.wire.push({ pubrel: id })),
      respond: (_type, _id, results) => void (isOpen() && this.responses.push(results)),
      close: (problem) => {
        if (!isOpen()) return;
        this.problem = problem;
        this.disconnect();
      },
    };
  }
}
