// The compiler is part of these tests: it reports each `@ts-expect-error` whose line has no error.
import test from 'ava';
import type { AdminClient } from '../../src/client/admin/admin-client.ts';
import { retryKindOf } from '../../src/client/admin/retry-kinds.ts';
import type { AdminHandlers } from '../../src/fronts/native/admin/handlers.ts';
import { encodeAdminRequest } from '../../src/proto/admin-codec.ts';

export async function misspelledRequests(client: AdminClient): Promise<void> {
  await client.call('RecoverGroup', { group: 'g0', dryRun: true });
  // @ts-expect-error The field is named `dryRun`.
  await client.call('RecoverGroup', { group: 'g0', dryrun: true });
  // @ts-expect-error The nested field is named `queues`.
  await client.call('CreateTopic', { topic: { name: 'orders', queue: 1 } });
}

export function incompleteServices(all: AdminHandlers): readonly AdminHandlers[] {
  const { RecoverGroup, ...others } = all;
  return [
    { ...others, RecoverGroup },
    // @ts-expect-error The handler of RecoverGroup is missing.
    others,
    // @ts-expect-error The handler belongs to another method.
    { ...others, RecoverGroup: all.DeleteTopic },
  ];
}

test('a misspelled dryRun does not compile, because it would be encoded as a real recovery', (t) => {
  // @ts-expect-error The field is named `dryRun`.
  const misspelled = encodeAdminRequest('RecoverGroup', { group: 'g0', dryrun: true });
  t.deepEqual(misspelled, encodeAdminRequest('RecoverGroup', { group: 'g0' }));
});

test('a call is retried as its method declares, and a dry run is retried as a read', (t) => {
  t.is(retryKindOf('ListTopics', {}), 'read');
  t.is(retryKindOf('RestoreTopic', {}), 'change');
  t.is(retryKindOf('RecoverGroup', { dryRun: false }), 'never');
  t.is(retryKindOf('RecoverGroup', { dryRun: true }), 'read');
});

test('dryRun does not make a call a read if the method has no such field', (t) => {
  const request = { group: 'g0', dryRun: true };
  t.is(retryKindOf('TransferLeader', request), 'never');
});
