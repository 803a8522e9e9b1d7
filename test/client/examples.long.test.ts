import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { LocalCluster as Processes } from '../../src/local-cluster/local-cluster.ts';
import { connect, type NewTopic } from '../../src/client/index.ts';
import { startLocalCluster, type LocalCluster } from '../../src/testing/index.ts';
import { fastStartEnv } from '../runner/fast-start.ts';
import { Proxy } from '../support/proxy.ts';
import { within } from '../support/wait.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
/** Inside the package, so that `flotilla` resolves to this build. */
const folder = join(root, 'dist/examples');

interface Example {
  readonly name: string;
  readonly code: string;
  /** The expected output, taken from comments such as `// prints: hello`. */
  readonly prints: readonly string[];
}

/** The programs in the blocks of a page. */
function examplesOf(page: string): readonly Example[] {
  const text = readFileSync(join(root, page), 'utf8');
  return [...text.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code = ''], at) => ({
    name: `${page.replaceAll(/\W/g, '-')}-${at + 1}`,
    code,
    prints: [...code.matchAll(/\/\/ prints: (.*)$/gm)].map(([, line = '']) => line),
  }));
}

/** Whether the example is a consumer that runs until it gets a signal. */
function isEndless({ code }: Example): boolean {
  return code.includes('.run((') && !code.includes('.close()');
}

/** Rewrites a program to report when it is connected and then pause until its input ends. */
function halting(example: Example): Example {
  const halt = "console.log('halted'); await new Promise((go) => process.stdin.on('end', go).resume());";
  const code = example.code.replace(/await connect\(.*\n/, `$&${halt}\n`);
  return { ...example, name: `${example.name}-halting`, code };
}

/** Runs a program to its end. An endless one gets SIGTERM when it has printed what it should. */
async function run(
  example: Example,
  addresses: string,
  onHalt?: (resume: () => void) => void,
): Promise<string> {
  const { name, prints } = example;
  const env = { PATH: process.env['PATH'], ...fastStartEnv, FLOTILLA_NAMESRV: addresses };
  const child = spawn(process.execPath, [join(folder, `${name}.js`)], { cwd: folder, env, timeout: 120_000 });
  let output = '';
  const onOutput = (text: string): void => {
    output += text;
    if (text.includes('halted\n')) onHalt?.(() => child.stdin.end());
    const isComplete = prints.every((line) => output.includes(`${line}\n`));
    // Signal only once, because a second signal would find no handler.
    if (isComplete && isEndless(example) && !child.killed) child.kill('SIGTERM');
  };
  child.stdout.setEncoding('utf8').on('data', onOutput);
  child.stderr.setEncoding('utf8').on('data', onOutput);
  await once(child, 'close');
  return `${output}ended by ${child.signalCode ?? child.exitCode}`;
}

const examples = ['README.md', 'docs/sdk.md', 'docs/reference/sdk.md', 'docs/multi-group-topics.md'].flatMap(
  examplesOf,
);
/** Excludes the examples that start their own cluster. */
const haltingExamples = examples.filter(({ code }) => !code.includes('flotilla/testing')).map(halting);
const topics: readonly (string | NewTopic)[] = [
  'orders',
  'invoices',
  'imports',
  'shipments',
  'prices',
  { name: 'accounts', type: 'FIFO' },
  { name: 'reminders', type: 'MIXED' },
  { name: 'payments', type: 'TRANSACTION' },
];
let cluster: LocalCluster | undefined;

test.before(async (t) => {
  t.timeout(300_000);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const { name, code } of [...examples, ...haltingExamples])
    writeFileSync(join(folder, `${name}.ts`), code.replace("'127.0.0.1:9876'", ''));
  const compilerOptions = {
    target: 'es2022',
    module: 'nodenext',
    strict: true,
    skipDefaultLibCheck: true,
    types: ['node'],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  execFileSync(join(root, 'node_modules/.bin/tsc'), ['-p', folder], { stdio: 'inherit' });
  cluster = await startLocalCluster({ topics });
});
test.after.always(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function check(t: ExecutionContext, example: Example, output: string): void {
  const details = `${example.name}: ${output}`;
  for (const line of example.prints) t.true(output.split('\n').includes(line), details);
  const isKilled = isEndless(example) && !example.code.includes('SIGTERM');
  t.true(output.endsWith(isKilled ? 'ended by SIGTERM' : 'ended by 0'), details);
}

for (const example of examples)
  test.serial(`${example.name} prints its documented output`, async (t) => {
    t.timeout(300_000);
    t.true(example.prints.length > 0);
    check(t, example, await run(example, cluster?.addresses.join() ?? ''));
  });

interface Fixture {
  readonly processes: Processes;
  readonly leader: string;
  readonly toLeader: Proxy;
}

const faults: Record<string, (fixture: Fixture) => Promise<void>> = {
  'the leader is killed': ({ processes, leader }) => processes.kill(leader),
  'the leader is paused': ({ processes, leader }) => processes.kill(leader, 'SIGSTOP'),
  'the connection to the leader is silent': ({ toLeader }) => Promise.resolve(toLeader.freeze()),
  async 'all brokers are restarted'({ processes }) {
    await Promise.all(processes.brokers.map(({ name }) => processes.kill(name)));
    for (const { name } of processes.brokers) processes.restart(name);
    await processes.waitReady();
  },
};

async function prepare(addresses: readonly string[]): Promise<void> {
  await using flotilla = await connect({ addresses });
  for (const topic of topics)
    await flotilla.admin.createTopic(typeof topic === 'string' ? { name: topic } : topic);
  // The examples run side by side, and some read what the first one sends.
  await flotilla.send('orders', 'hello');
}

for (const [fault, strike] of Object.entries(faults))
  test.serial(`all examples print their documented output when ${fault} after they connect`, async (t) => {
    t.timeout(300_000);
    await using processes = await Processes.start({ brokers: 3, segmentBytes: 16 << 20 });
    const leader = await processes.leader();
    const [first = '', ...others] = processes.brokers
      .toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader))
      .map(({ clientAddress }) => clientAddress);
    await prepare(others);
    await using toLeader = await Proxy.listen(first);
    const addresses = [toLeader.address, ...others].join();
    const halted: (() => void)[] = [];
    const outputs: Promise<string>[] = [];
    for (const example of haltingExamples) {
      outputs.push(run(example, addresses, (resume) => halted.push(resume)));
      await within(60_000, () => halted.length === outputs.length, `${example.name} is connected`);
    }
    await strike({ processes, leader, toLeader });
    for (const resume of halted) resume();
    const printed = await Promise.all(outputs);
    for (const [at, example] of haltingExamples.entries()) check(t, example, printed[at] ?? '');
  });
