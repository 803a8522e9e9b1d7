import { mock } from 'node:test';
import test, { type ExecutionContext } from 'ava';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { openClient } from '../../../src/net/channel.ts';
import { connectionProblem } from '../../../src/net/connected.ts';
import { plainDialer } from '../../../src/net/dialer.ts';
import { ReusedClient } from '../../../src/net/reused-client.ts';
import { startGateway } from '../../gateway/harness.ts';
import { Proxy } from '../../support/proxy.ts';
import { within } from '../../support/wait.ts';

async function serve(t: ExecutionContext): Promise<{ proxy: Proxy; admin: AdminClient }> {
  const gateway = await startGateway();
  const proxy = await Proxy.listen(gateway.address);
  const admin = new AdminClient({ addresses: [proxy.address], timeoutMs: 60_000, persistent: true });
  t.teardown(async () => {
    admin[Symbol.dispose]();
    await proxy[Symbol.asyncDispose]();
    await gateway[Symbol.asyncDispose]();
  });
  return { proxy, admin };
}

test('a call on a half-open connection is retried on a new one', async (t) => {
  const { proxy, admin } = await serve(t);
  await admin.call('ClusterStatus', {});
  proxy.abandon();
  await t.notThrowsAsync(admin.within({ timeoutMs: 30_000 }).call('ClusterStatus', {}));
});

test('after a call has timed out, the next call uses a new connection', async (t) => {
  const { proxy, admin } = await serve(t);
  await admin.call('ClusterStatus', {});
  proxy.abandon();
  await t.throwsAsync(admin.within({ timeoutMs: 200 }).call('ClusterStatus', {}), { code: 'UNREACHABLE' });
  // The timeout is too short for the pings to detect the failure.
  await t.notThrowsAsync(admin.within({ timeoutMs: 4000 }).call('ClusterStatus', {}));
});

test('calls whose timeout ends at a silent server move on to a fallback address', async (t) => {
  const [silent, healthy] = [await serve(t), await serve(t)];
  const addresses = [silent.proxy.address, healthy.proxy.address];
  using admin = new AdminClient({ addresses, fallbacks: 1, timeoutMs: 60_000 });
  await admin.call('ClusterStatus', {});
  silent.proxy.alter = () => Buffer.alloc(0);
  const succeeds = (): Promise<boolean> =>
    admin
      .within({ timeoutMs: 500 })
      .call('ClusterStatus', {})
      .then(
        () => true,
        () => false,
      );
  await t.notThrowsAsync(within(30_000, succeeds, 'a call succeeds'));
});

test('a connection attempt that gets no response is replaced', async (t) => {
  const { proxy } = await serve(t);
  let nowMs = 0;
  const client = new ReusedClient(
    () => openClient(proxy.address, plainDialer.credentials),
    () => nowMs,
  );
  t.teardown(() => client.close());
  proxy.alter = () => Buffer.alloc(0);
  t.is(await client.problem(Date.now() + 100), 'the connection attempt timed out');
  await within(10_000, () => proxy.sent > 0, 'the attempt reaches the proxy');
  proxy.abandon();
  proxy.alter = (chunk) => chunk;
  nowMs += 4000;
  t.is(await client.problem(Date.now() + 20_000), undefined);
});

test('a connection that became ready after its caller gave up is kept', async (t) => {
  const { proxy } = await serve(t);
  let nowMs = 0;
  const first = openClient(proxy.address, plainDialer.credentials);
  const open = mock.fn(() => first);
  const client = new ReusedClient(open, () => nowMs);
  t.teardown(() => client.close());
  t.is(await client.problem(0), 'the connection attempt timed out');
  await connectionProblem(first, Date.now() + 20_000);
  nowMs += 60_000;
  t.is(await client.problem(Date.now() + 20_000), undefined);
  t.is(open.mock.callCount(), 1);
});

test('calls that are aborted early also cause a replacement', async (t) => {
  const { proxy, admin } = await serve(t);
  await admin.call('ClusterStatus', {});
  proxy.abandon();
  const succeeds = (): Promise<boolean> =>
    admin
      .within({ signal: AbortSignal.timeout(1200) })
      .call('ClusterStatus', {})
      .then(
        () => true,
        () => false,
      );
  await t.notThrowsAsync(within(60_000, succeeds, 'a call succeeds'));
});
