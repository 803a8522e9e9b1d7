import test from 'ava';
import { z } from 'zod';
import { startInProcess } from '../../support/in-process-cluster.ts';
import { flotilla, type Run } from '../flotilla.ts';

const messages = z.array(z.object({ messageId: z.string(), body: z.string(), queueId: z.int() }));
const trace = z.object({ steps: z.array(z.object({ step: z.string(), broker: z.string() })) });

test.serial('a message can be found by key, shown by id and traced', async (t) => {
  await using cluster = await startInProcess({ brokers: 1, segmentBytes: 2 ** 20 });
  const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
  const run = (...args: readonly string[]): Promise<Run> => flotilla(args, env);
  await run('topic', 'create', 'orders');
  await run('produce', 'orders', 'first', '-k', 'order-1', '-t', 'new');
  await run('produce', 'orders', 'second\nline', '-k', 'order-2');

  const search = async (...args: readonly string[]): Promise<readonly string[]> => {
    const found = await run('message', 'search', 'orders', ...args, '--json');
    t.is(found.code, 0, found.stderr);
    return messages.parse(JSON.parse(found.stdout)).map(({ body }) => body);
  };
  t.deepEqual(await search(), ['first', 'second\nline']);
  t.deepEqual(await search('--key', 'order-2'), ['second\nline']);
  t.deepEqual(await search('--from', '1h', '--tag', 'new'), ['first']);
  t.deepEqual(await search('--to', '1h'), []);
  const page = await run('message', 'search', 'orders', '-n', '1');
  const [, place = ''] = /there may be more results: continue with --after (\S+)/.exec(page.stderr) ?? [];
  t.deepEqual(await search('--after', place), ['second\nline']);
  t.regex((await run('message', 'search', 'orders')).stdout, /order-2 +second line\n$/);
  t.like(await run('message', 'search', 'orders', '--from', 'soon'), { code: 2, stdout: '' });

  const id = (await run('message', 'search', 'orders', '--key', 'order-1', '-o', 'name')).stdout.trim();
  t.deepEqual(await search('--id', id), ['first']);
  for (const command of ['get', 'trace']) {
    const { stdout } = await run('message', command, '--help');
    const shown = [...stdout.matchAll(/\$ flotilla message \w+ (\S+)/g)].map(([, each = '']) => each);
    t.is(shown.length, 2);
    for (const each of shown) t.regex(each, /^01[0-9A-F]{32}$/, 'an example has an id, not a key');
  }
  t.regex(id, /^01[0-9A-F]{32}$/);
  t.is((await run('message', 'get', id, '-o', 'body')).stdout, 'first\n');
  t.like(JSON.parse((await run('message', 'get', id, '--topic', 'orders', '--json')).stdout), {
    messageId: id,
    topic: 'orders',
    keys: ['order-1'],
    brokerGroup: 'g0',
  });
  const none = await run('message', 'get', 'order-1');
  t.is(none.code, 1);
  t.regex(none.stderr, /no stored message has the id order-1[\s\S]*code {2}MESSAGE_NOT_FOUND/);
  t.regex(none.stderr, /pass --topic/);
  t.regex(none.stderr, /`flotilla message search TOPIC --key KEY`/);

  await run('consume', 'orders', '-g', 'billing');
  const { steps } = trace.parse(JSON.parse((await run('message', 'trace', id, '--json')).stdout));
  t.deepEqual(
    steps.map(({ step }) => step),
    ['stored', 'synced', 'delivered', 'acknowledged'],
  );
  t.is(steps[0]?.broker, 'broker-0');
  const traceOutput = (await run('message', 'trace', id)).stdout;
  t.regex(traceOutput, /delivered +orders +\d +0 +billing +attempt 1, client \S+, until /);
  t.regex(traceOutput, /consumer group billing is done with it \(topic orders\)\n$/);
  t.is((await run('message', 'trace', 'nothing')).code, 1);
});
