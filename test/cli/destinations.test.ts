import test from 'ava';
import type { Command } from 'commander';
import { parseResource } from '../../src/cli/access/rules.ts';
import { buildProgram } from '../../src/cli/program.ts';

/** Returns the arguments and options that a command's implementation would receive. */
function parsed(line: string): { args: unknown[]; options: object } | undefined {
  let result: ReturnType<typeof parsed>;
  const intercept = (command: Command): void => {
    for (const child of command.commands) intercept(child);
    command.action((...args: unknown[]) => {
      result = { args: args.slice(0, -2), options: command.opts() };
    });
  };
  const program = buildProgram();
  intercept(program);
  program.parse(line.split(' '), { from: 'user' });
  return result;
}

test('commands accept a JMS destination in place of its topic or consumer group', (t) => {
  t.like(parsed('topic create queue://a/b'), { args: ['a_x2F_b'] });
  t.like(parsed('produce topic://a.b queue://body'), { args: ['a|b', 'queue://body'] });
  t.like(parsed('group purge queue://a.b --topic queue://a.b'), {
    args: ['queue-a|b'],
    options: { topic: 'a|b' },
  });
  t.like(parsed('dlq redrive queue://a --to queue://b'), { args: ['queue-a'], options: { to: 'b' } });
  t.like(parsed('dev --topic queue://a.b --topic c'), { options: { topic: ['a|b', 'c'] } });
  t.throws(() => parsed('group describe topic://a'), { code: 'USAGE' });
  t.throws(() => parsed('topic create queue://'), { code: 'USAGE' });
});

test('access rules accept a JMS destination or a prefix that survives shortening', (t) => {
  t.like(parseResource('topic:topic://a/b'), { match: 'exact', name: 'a_x2F_b' });
  t.like(parseResource('group:queue://a/*'), { match: 'prefix', name: 'queue-a_x2F_' });
  t.like(parseResource('mqtt:queue://a'), { name: 'queue://a' });
  t.throws(() => parseResource(`topic:queue://${'x'.repeat(97)}*`), { code: 'USAGE' });
});
