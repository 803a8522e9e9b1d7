import { hash } from 'node:crypto';
import { done, type Outcome } from '../../../errors/outcome.ts';
import { shorten } from '../../../gateway/api.ts';
import { formatAddress } from '../address.ts';
import type { ConsumerOptions } from '../contracts.ts';
import type { ClientScope, OpenedConsumer } from '../scope.ts';

/** Claims a queue or subscription for a consumer that has no credit yet. Closes the consumer if another one holds the claim. */
export async function makeExclusive(
  { claims, caller, fail }: ClientScope,
  { destination, subscription }: ConsumerOptions,
  { consumer, release }: OpenedConsumer,
): Promise<Outcome<OpenedConsumer>> {
  const address = formatAddress(destination);
  const name = `exclusive/${hash('sha256', `${address}\0${subscription?.name ?? ''}`, 'base64url')}`;
  const lockedText = `${shorten(address)} already has an exclusive subscriber; close it first`;
  const held = await claims.hold({ name, user: caller.user, subscription: null, lockedText }, fail);
  if (held.kind !== 'done') {
    await consumer.close('released');
    await release?.();
    return held;
  }
  return done({
    consumer,
    async release() {
      const [inner, own] = await Promise.all([release?.(), held.value.release()]);
      return own.kind === 'done' ? (inner ?? own) : own;
    },
  });
}
