import { randomUUID } from 'node:crypto';
import { done, mapDone, refused, type Outcome } from '../../errors/outcome.ts';
import { temporaryPrefix } from './address.ts';
import type { HeldClaim } from './claims.ts';
import type { ConsumerListener, ConsumerOptions, Destination } from './contracts.ts';
import { destinationLimits } from './limits.ts';
import { TopicCursor } from './receive/cursors.ts';
import { LocalConsumer } from './receive/local-consumer.ts';
import { LocalQueue } from './receive/local-queue.ts';
import type { ClientScope, OpenedConsumer } from './scope.ts';
import type { Selects } from './receive/selection.ts';
import { findTarget, noTemporary } from './targets.ts';

interface Temporary {
  readonly claim: HeldClaim;
  /** Undefined for a temporary topic, whose subscribers each have their own queue. */
  readonly queue: LocalQueue | undefined;
  readonly consumers: Set<LocalConsumer>;
}
const { temporariesPerConnection } = destinationLimits;
const tooMany = refused(
  'LIMIT_EXCEEDED',
  `a connection has at most ${temporariesPerConnection} temporary destinations; delete the unused ones`,
);
const notOwner = refused(
  'FORBIDDEN',
  'only the connection that created a temporary destination can read or delete it',
);

/** One connection's temporary destinations. Each is a claim, and a tag in the front's own topic. */
export class Temporaries {
  readonly #scope: ClientScope;
  readonly #byName = new Map<string, Temporary>();
  #creating = 0;

  constructor(scope: ClientScope) {
    this.#scope = scope;
  }

  async create(kind: Destination['kind']): Promise<Outcome<Destination>> {
    if (this.#byName.size + this.#creating >= temporariesPerConnection) return tooMany;
    const { claims, caller, fail } = this.#scope;
    const refusal = caller.authorizeMessaging();
    if (refusal !== undefined) return refusal;
    const name = temporaryPrefix + randomUUID();
    this.#creating += 1;
    const [claim, queue] = await Promise.all([
      claims.hold(
        { name, user: caller.user, subscription: null, lockedText: `the name ${name} is in use` },
        fail,
      ),
      kind === 'queue' ? this.#follow(name, () => true) : done(undefined),
    ]);
    this.#creating -= 1;
    if (claim.kind !== 'done') {
      if (queue.kind === 'done') queue.value?.close();
      return claim;
    }
    if (queue.kind !== 'done') return claim.value.release().then(() => queue);
    this.#byName.set(name, { claim: claim.value, queue: queue.value, consumers: new Set() });
    return done({ kind, name });
  }

  async openConsumer(
    { destination, isBrowser = false }: ConsumerOptions,
    selects: Selects,
    listener: ConsumerListener,
  ): Promise<Outcome<OpenedConsumer>> {
    const temporary = this.#byName.get(destination.name);
    if (temporary === undefined) return this.#refuse(destination);
    const { queue: shared, consumers } = temporary;
    const mode =
      shared === undefined ? { ownsQueue: true, isBrowser: false } : { ownsQueue: false, isBrowser, selects };
    return mapDone(
      shared === undefined ? await this.#follow(destination.name, selects) : done(shared),
      (queue) => {
        const consumer = new LocalConsumer(this.#scope, queue, mode, listener);
        consumers.add(consumer);
        const release = (): Promise<Outcome<null>> => {
          consumers.delete(consumer);
          return Promise.resolve(done(null));
        };
        return { consumer, release };
      },
    );
  }

  /** Deletes a temporary destination, and fails its remaining consumers. */
  delete(destination: Destination): Promise<Outcome<null>> {
    const temporary = this.#byName.get(destination.name);
    return temporary === undefined ? this.#refuse(destination) : this.#delete(destination.name, temporary);
  }

  deleteAll(): Promise<Outcome<null>[]> {
    return Promise.all([...this.#byName].map(([name, temporary]) => this.#delete(name, temporary)));
  }

  #delete(name: string, { claim, queue, consumers }: Temporary): Promise<Outcome<null>> {
    this.#byName.delete(name);
    for (const consumer of consumers) consumer.fail(noTemporary(name));
    queue?.close();
    return claim.release();
  }

  async #refuse(destination: Destination): Promise<Outcome<never>> {
    const found = await findTarget(this.#scope, destination);
    return found.kind === 'done' ? notOwner : found;
  }

  async #follow(name: string, selects: Selects): Promise<Outcome<LocalQueue>> {
    const { store, reads, tagReads, caller } = this.#scope;
    const cursor = new TopicCursor(this.#scope, reads, {
      topic: store.topic,
      tagged: { tag: name, reads: tagReads },
      accepts: (message) => message.fields.tag === name && selects(message),
      authorize: () => caller.authorizeMessaging(),
    });
    return mapDone(await cursor.start(), () => new LocalQueue(this.#scope, cursor));
  }
}
