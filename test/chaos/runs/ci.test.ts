import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const example = [
  '--resources',
  'resources.yaml',
  '--app',
  'node worker.js',
  '--',
  'npm',
  'run',
  'test:orders',
];

async function copyExample(t: ExecutionContext): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'flotilla-orders-'));
  t.teardown(async () => (t.passed ? rm(dir, { recursive: true }) : undefined));
  await cp(join(root, 'examples/orders'), dir, { recursive: true });
  await mkdir(join(dir, 'node_modules'));
  await symlink(root, join(dir, 'node_modules/flotilla'));
  return dir;
}

async function runCi(
  t: ExecutionContext,
  cwd: string,
  args: readonly string[],
  orders = 1,
): Promise<{ readonly code: number | null; readonly output: string }> {
  t.timeout(300_000);
  const command = [
    join(root, 'dist/src/cli/main.js'),
    ...'chaos run --profile ci --seed 1 --out out'.split(' '),
  ];
  const run = spawn(process.execPath, [...command, ...args], {
    cwd,
    env: { ...process.env, ORDERS: String(orders) },
  });
  const [output, errors] = await Promise.all([text(run.stdout), text(run.stderr), once(run, 'exit')]);
  t.log(output + errors);
  return { code: run.exitCode, output };
}

test.serial('the example passes under faults', async (t) => {
  const { code, output } = await runCi(t, await copyExample(t), example, 60);
  t.is(code, 0);
  t.regex(output, /^ +orders +60 +[1-9]\d+ +0 +0$/mu);
  t.regex(output, /^[1-9]\d* of \d+ faults? took effect/mu);
});

test.serial('if it remembers orders only in memory, the example fails with a single order', async (t) => {
  const dir = await copyExample(t);
  const worker = join(dir, 'worker.js');
  const inMemory = 'if (seen.has(order.id)) return; seen.add(order.id);';
  const source = (await readFile(worker, 'utf8')).replace('if (isCharged(order.id)) return;', inMemory);
  await writeFile(worker, `const seen = new Set();\n${source}`);
  const { code, output } = await runCi(t, dir, ['--brokers', '1', '--without', 'kill,isolate', ...example]);
  t.is(code, 4);
  t.regex(
    output,
    /^verdict +test failed \(the test command exited with code 1; Flotilla kept its guarantees\)$/mu,
  );
  t.regex(output, /^Redelivered in orders: order-0\b/mu);
  t.regex(output, /check that every handler is idempotent/u);
  for (const name of ['report.json', 'report.html', 'junit.xml']) {
    const report = await readFile(join(dir, 'out', name), 'utf8');
    t.regex(report, /the test command exited with code 1/u);
    t.regex(report, /order-0 was charged [2-9] times/u);
    t.regex(report, /redelivered/u);
  }
});

test.serial('consumers of every protocol get duplicates, unless a guarantee forbids them', async (t) => {
  const flags = '--brokers 1 --without kill,isolate,cut-connections,lose-responses --'.split(' ');
  const program = join(root, 'dist/test/chaos/app/every-protocol.js');
  const { code, output } = await runCi(t, await copyExample(t), [...flags, process.execPath, program]);
  t.is(code, 0);
  t.regex(output, /^ +mqtt +5 +2 +0 +(0|at most \d \(session \S+\))$/mu);
  const rows = output.split('\n').map((line) => line.trim().replaceAll(/ +/gu, ' '));
  for (const row of [
    ...['sdk', 'grpc', 'classic', 'jms', 'stomp', 'atomic'].map((topic) => `${topic} 1 1 0 0`),
    'rejected 1 0 1 0',
    'results 1 0 0 1 (group absent)',
  ])
    t.true(rows.includes(row), row);
});
