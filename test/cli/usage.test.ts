import test from 'ava';
import type { Command } from 'commander';
import { parse } from 'yaml';
import { buildProgram } from '../../src/cli/program.ts';
import { errorCodes } from '../../src/errors/codes.ts';
import { done } from '../../src/errors/outcome.ts';
import { startGateway } from '../gateway/harness.ts';
import { FakeBackend } from '../support/fake-backend.ts';
import { flotilla } from './flotilla.ts';

function leaves(command: Command, path: string): readonly [string, Command][] {
  if (command.commands.length === 0) return [[path, command]];
  return command.commands.flatMap((child) => leaves(child, `${path} ${child.name()}`));
}

function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part) });
  command.outputHelp();
  return text;
}

test('every command has a description and two examples that name it', (t) => {
  for (const [path, command] of leaves(buildProgram(), 'flotilla')) {
    t.not(command.description(), '', path);
    const help = helpOf(command);
    const examples = help.split('\n').filter((line) => line.startsWith('  $ ') && line.includes(path));
    t.true(examples.length >= 2, `${path} has ${examples.length} examples`);
  }
});

test('every topic type can be given to create and update', (t) => {
  const types = ['create', 'update'].map((name) => {
    const command = leaves(buildProgram(), 'flotilla').find(
      ([path]) => path === `flotilla topic ${name}`,
    )?.[1];
    return command?.options.find(({ long }) => long === '--type')?.argChoices;
  });
  const all = ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY', 'MIXED', 'MIXED_FIFO'];
  t.deepEqual(types, [all, all]);
});

test('topic types and permissions may be typed in any case', (t) => {
  const commands = new Map(leaves(buildProgram(), 'flotilla'));
  for (const name of ['create', 'update']) {
    const command = commands.get(`flotilla topic ${name}`);
    command?.parseOptions(['--type', 'fifo', '--permission', 'Read']);
    t.like(command?.opts(), { type: 'FIFO', permission: 'READ' });
    t.throws(() => command?.parseOptions(['--type', 'lifo']), { message: /'lifo'.*NORMAL, FIFO/ });
  }
});

test('wrong usage exits 2 with an error, the next step and the code on stderr', async (t) => {
  const run = await flotilla(['errors', 'explian']);
  t.is(run.code, 2);
  t.is(run.stdout, '');
  t.is(
    run.stderr,
    [
      "error: unknown command 'explian', did you mean explain?",
      '  next  see `flotilla errors --help`',
      '  code  USAGE  (flotilla errors explain USAGE)',
      '',
    ].join('\n'),
  );
});

test('unknown options and missing arguments exit 2', async (t) => {
  const option = await flotilla(['errors', 'ls', '--jsn']);
  t.is(option.code, 2);
  t.regex(option.stderr, /unknown option '--jsn'[\s\S]*did you mean --json\?/);
  const argument = await flotilla(['errors', 'explain']);
  t.is(argument.code, 2);
  t.regex(argument.stderr, /missing required argument 'code'/);
  const format = await flotilla(['errors', 'ls', '-o', 'xml']);
  t.is(format.code, 2);
  t.regex(format.stderr, /unknown output format "xml"/);
});

test('help and version exit 0 and name the exit codes', async (t) => {
  const help = await flotilla(['--help']);
  t.is(help.code, 0);
  t.is(help.stderr, '');
  for (const code of ['0', '1', '2', '3', '4', '5', '6', '130'])
    t.regex(help.stdout, new RegExp(`^ +${code}  \\w`, 'm'));
  const version = await flotilla(['--version']);
  t.regex(version.stdout, /^\d+\.\d+\.\d+\n$/);
  t.is((await flotilla(['version', '-o', 'name'])).stdout, version.stdout);
});

test('a command group alone shows its help and exits 2', async (t) => {
  const run = await flotilla(['errors']);
  t.is(run.code, 2);
  t.regex(run.stderr, /Usage: flotilla errors/);
});

test('lists can be printed as a table, JSON, YAML, CSV or names', async (t) => {
  const codes = Object.keys(errorCodes);
  const table = await flotilla(['errors', 'ls']);
  t.regex(table.stdout, /^CODE +RETRY +EXIT +MEANING\n/);
  const json: unknown = JSON.parse((await flotilla(['errors', 'ls', '--json'])).stdout);
  t.true(Array.isArray(json) && json.length === codes.length);
  t.deepEqual(parse((await flotilla(['errors', 'ls', '-o', 'yaml'])).stdout), json);
  t.is((await flotilla(['errors', 'ls', '-o', 'csv'])).stdout.split('\n')[0], 'code,retry,exit,meaning');
  t.deepEqual((await flotilla(['errors', 'ls', '-o', 'name'])).stdout.trimEnd().split('\n'), codes);
});

test('consumer groups can be sorted by lag', async (t) => {
  const backend = new FakeBackend([]);
  const groups = [
    { group: 'a', lag: 5, lagMs: 0 },
    { group: 'b', lag: 900, lagMs: 2000 },
    { group: 'c', lag: 7 },
    { group: 'd', lag: 6, lagMs: 8_040_000 },
  ];
  const summaries = groups.map((group) => ({ configured: true, topics: 1, leased: 0, ...group }));
  backend.listGroups = () => Promise.resolve(done(summaries));
  await using gateway = await startGateway({}, undefined, { backend });
  const list = async (...args: readonly string[]): Promise<string> =>
    (await flotilla(['group', 'ls', ...args], { FLOTILLA_NAMESRV: gateway.address })).stdout;
  t.is(await list('-o', 'name'), 'a\nb\nc\nd\n');
  t.is(await list('-o', 'name', '--sort', 'lag'), 'b\nc\nd\na\n');
  t.is(await list('-o', 'name', '--sort', 'lag-time'), 'd\nb\na\nc\n');
  t.regex(await list(), /^c +1 +7 +unknown +0 .*\n^d +1 +6 +2 h 14 min +0 /m);
});

test('an error code is explained, in any case; a typo gets a suggestion', async (t) => {
  const run = await flotilla(['errors', 'explain', 'no_leader', '--json']);
  t.like(JSON.parse(run.stdout), { code: 'NO_LEADER', retry: 'yes', exitCode: 3 });
  const typo = await flotilla(['errors', 'explain', 'NO_LEADR']);
  t.is(typo.code, 2);
  t.regex(typo.stderr, /did you mean NO_LEADER\?/);
});

test('config print shows values with their origin; validate refuses with exit 2', async (t) => {
  const env = { FLOTILLA_CLUSTER: 'demo' };
  const rows: unknown = JSON.parse((await flotilla(['config', 'print', 'namesrv', '--json'], env)).stdout);
  t.like(Array.isArray(rows) && rows[0], {
    key: 'cluster',
    value: 'demo',
    origin: 'environment FLOTILLA_CLUSTER',
  });
  t.is((await flotilla(['config', 'validate', 'namesrv'], env)).code, 0);
  const refused = await flotilla(['config', 'validate', 'namesrv', '--set', 'log.levl=info'], env);
  t.is(refused.code, 2);
  t.regex(
    refused.stderr,
    /unknown key "log\.levl", did you mean "log\.level"\?[\s\S]*code {2}CONFIG_INVALID/,
  );
  t.is((await flotilla(['config', 'print', 'brokr'])).code, 2);
});

test('editors get a schema that has every key of a configuration file, and no others', async (t) => {
  const { code, stdout } = await flotilla(['config', 'schema', 'broker']);
  t.is(code, 0);
  const schema: unknown = JSON.parse(stdout);
  t.like(schema, {
    type: 'object',
    additionalProperties: false,
    properties: {
      commitLog: { properties: { retention: { properties: { maxAge: { default: '72h' } } } } },
      raft: { additionalProperties: false, properties: { readMode: { enum: ['readIndex', 'lease'] } } },
    },
  });
});

test('services refuse a bad configuration before they touch anything', async (t) => {
  const run = await flotilla(['broker', 'start', '--cluster', 'demo', '--data-dir', '/nonexistent/x']);
  t.is(run.code, 2);
  t.regex(run.stderr, /the key "group" is required/);
  t.is((await flotilla(['namesrv', 'start', '--listen', '9876', '--cluster', 'demo'])).code, 2);
});

test('stack traces appear only with --debug', async (t) => {
  const args = ['errors', 'explain', 'NOPE_NOPE'];
  t.notRegex((await flotilla(args)).stderr, /\n\s+at /);
  t.regex((await flotilla(['--debug', ...args])).stderr, /\n\s+at /);
});

test('mutually exclusive options are refused before the cluster is contacted', async (t) => {
  const wrong: readonly (readonly string[])[] = [
    ['consume', 'orders'],
    ['consume', 'orders', '-g', 'billing', '--from', 'earliest'],
    ['consume', 'orders', '--from', 'earliest', '--follow'],
    ['consume', 'orders', '--from', 'earliest', '--filter', 'new'],
    ['consume', 'orders', '--from', 'earliest', '--sql', 'price > 20'],
    ['consume', 'orders', '-g', 'billing', '--filter', 'new', '--sql', 'price > 20'],
    ['produce', 'orders', 'hello', '--delay', '1s', '--message-group', 'user-1'],
  ];
  for (const args of wrong) {
    const { code, stderr } = await flotilla([...args]);
    t.is(code, 2, args.join(' '));
    t.regex(stderr, /code {2}USAGE/);
  }
});

test('a count of one is singular', async (t) => {
  await using gateway = await startGateway();
  const run = (...args: string[]) => flotilla(args, { FLOTILLA_NAMESRV: gateway.address });
  t.regex(
    (await run('topic', 'create', 'orders', '--type', 'NORMAL', '--queues', '1')).stderr,
    /NORMAL, 1 queue\b/,
  );
  const config = { name: 'orders', type: 'NORMAL', queues: 1, permission: 'READ_WRITE' } as const;
  const queues = [{ queueId: 0, minOffset: 0, maxOffset: 1 }];
  gateway.backend.describeTopic = () => Promise.resolve(done({ config, queues, pending: 0, expired: 0 }));
  t.regex((await run('topic', 'delete', 'orders', '--dry-run')).stderr, /with 1 message in 1 queue\n/);
  t.regex((await run('topic', 'describe', 'orders')).stdout, / 1 message\n/);
});

test('an option that lacks its value does not take the next option as the value', async (t) => {
  for (const next of ['--follow', '-f', '--max']) {
    const { code, stderr } = await flotilla(['consume', 'orders', '-g', next, '--namesrv', '127.0.0.1:1']);
    t.is(code, 2);
    t.true(
      stderr.includes(`followed by the option ${next}; if that is the value, write --group=${next}\n`),
      stderr,
    );
  }
  const consume = new Map(leaves(buildProgram(), 'flotilla')).get('flotilla consume');
  consume?.parseOptions(['--group=--follow', '--filter', '-n', '--sql', '-1 < price', '--', '-g', '-f']);
  t.like(consume?.opts(), { group: '--follow', filter: '-n', sql: '-1 < price', follow: false });
});

test('the error for an unknown output format of consume lists body', async (t) => {
  const { code, stderr } = await flotilla([
    'consume',
    'orders',
    '-g',
    'g',
    '-o',
    'bdy',
    '--namesrv',
    '127.0.0.1:1',
  ]);
  t.is(code, 2);
  t.regex(stderr, /expected table, json, yaml, csv, name, body\n/);
});
