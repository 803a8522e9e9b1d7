import test from 'ava';
import type { Outcome } from '../../src/errors/outcome.ts';
import type { CallLimits } from '../../src/gateway/call-limits.ts';
import type { Operation } from '../../src/gateway/operations/operation.ts';
import { startGateway } from '../gateway/harness.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { startDashboard, wordsOf } from './support.ts';

/** Records whether each call may wait for an election, and holds all calls until `gate` resolves. */
class ObservedBackend extends FakeBackend {
  readonly failsFast = new Map<string, boolean | undefined>();
  gate: Promise<unknown> = Promise.resolve();

  override async call<Req, Res>(
    operation: Operation<Req, Res>,
    request: Req,
    limits: CallLimits,
  ): Promise<Outcome<Res>> {
    this.failsFast.set(operation.name, limits.failsFast);
    await this.gate;
    return super.call(operation, request, limits);
  }
}

test('pages do not wait for an election, but changes do', async (t) => {
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  for (const path of ['/topics/orders', '/groups', '/messages?topic=orders']) await pages.get(path);
  t.deepEqual(new Set(backend.failsFast.values()), new Set([true]));
  await pages.post('/topics/orders/delete', { name: 'orders' });
  t.false(backend.failsFast.get('deleteTopic'));
});

test('a browser receives the navigation while the cluster has not responded', async (t) => {
  const backend = new ObservedBackend([]);
  backend.addTopic('orders');
  let release = (): void => undefined;
  backend.gate = new Promise<void>((resolve) => (release = resolve));
  await using gateway = await startGateway({}, undefined, { backend });
  await using pages = await startDashboard(gateway);
  const headers = { accept: 'text/html' };
  const download = pages.get('/topics?as=csv', headers);
  const { body } = await pages.get('/topics', headers);
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk).toString();
    if (text.includes('Waiting for the cluster')) release();
  }
  t.regex(text, /<\/nav>[^]*Waiting for the cluster to respond…<\/p>\n<main[^]*<\/html>\n$/);
  t.regex(wordsOf(text), / orders /);
  t.is((await download).headers.get('content-type'), 'text/csv; charset=utf-8');
});
