import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { templateErrorOf, fillIn } from '../../../chaos/live/deployment/foreign/template.ts';
import { parseTargetFile } from '../../../chaos/live/deployment/foreign/target-file.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import { repoRoot } from '../../../src/proto/loader.ts';

const kill = 'kill: { inject: "ssh {host} kill", heal: "ssh {host} start" }';

function errorOf(t: ExecutionContext, ...lines: readonly string[]): string {
  const error = t.throws(() => parseTargetFile(lines.join('\n'), 'staging.yaml'), {
    instanceOf: FlotillaError,
  });
  t.is(error.code, 'CONFIG_INVALID');
  return error.message;
}

test('a target file names the brokers and the commands that break them', (t) => {
  const target = parseTargetFile(`namesrv: [10.0.0.1:9876]\ntimeout: 5s\nfaults:\n  ${kill}\n`, '');
  t.deepEqual(target, {
    namesrv: ['10.0.0.1:9876'],
    timeout: 5_000,
    faults: { kill: { inject: 'ssh {host} kill', heal: 'ssh {host} start' } },
  });
});

test('each mistake in a target file is reported with its line and key', (t) => {
  t.is(
    errorOf(t, 'namesrv: [a:1]', 'faults:', '  kill:', '    inject: stop it', '    heel: start it'),
    'staging.yaml:3: faults.kill.heal: Invalid input: expected string, received undefined\n' +
      'staging.yaml:5: faults.kill.heel: unknown key',
  );
  t.is(
    errorOf(t, 'namesrv: [a:1]', 'faults:', `  ${kill}`, 'broker: x'),
    'staging.yaml:4: broker: unknown key',
  );
  t.regex(errorOf(t, 'namesrv: [a:1]', 'faults: [', 'x: {'), /^staging\.yaml:\d: not YAML: /);
  t.is(errorOf(t, 'faults:', `  ${kill}`), 'staging.yaml:1: specify either namesrv or brokers');
  t.is(errorOf(t, 'namesrv: [a]', 'faults:', `  ${kill}`), 'staging.yaml:1: namesrv.0: expected HOST:PORT');
  t.is(errorOf(t, 'namesrv: [a:1]', 'faults: {}'), 'staging.yaml:2: faults: at least one fault is needed');
  t.is(
    errorOf(t, 'namesrv: [a:1]', 'timeout: 5', 'faults:', `  ${kill}`),
    'staging.yaml:2: timeout: Invalid input: expected string, received number',
  );
  t.regex(
    errorOf(t, 'namesrv: [a:1]', 'faults:', '  Kill 9: { inject: a, heal: b }'),
    /^staging\.yaml:3: faults\.Kill 9: a fault name may contain only lowercase letters/,
  );
  t.regex(
    errorOf(t, 'namesrv: [a:1]', 'faults:', '  kill:', '    inject: ssh {hots} x', '    heal: y'),
    /^staging\.yaml:4: faults\.kill\.inject: unknown placeholder \{hots\}; expected one of \{name\}/,
  );
  t.regex(
    errorOf(t, 'namesrv: [a:1]', 'faults:', '  pause: { inject: a, heal: b, check: c }'),
    /^staging\.yaml:3: faults\.pause\.check: the harness measures pause itself/,
  );
});

test('placeholders are filled in, and variables of the shell stay', (t) => {
  const place = { name: 'broker-0', clientAddress: '[fd00::1]:10911', host: 'fd00::1' };
  const others = ['10.0.0.2', '10.0.0.3'].map((host, at) => ({
    name: `o${at}`,
    clientAddress: `${host}:1`,
    host,
  }));
  const command =
    "for o in {others}; do ssh {host} 'cut $o {name}:{port} ${name} ${o}'; done; awk '{print $1}'";
  t.is(
    fillIn(command.replace("; awk '{print $1}'", ''), place, others),
    "for o in 10.0.0.2 10.0.0.3; do ssh fd00::1 'cut $o broker-0:10911 ${name} ${o}'; done",
  );
  t.is(templateErrorOf(command), undefined);
});

test('the target files in the documentation are valid', (t) => {
  const page = readFileSync(join(repoRoot, 'docs', 'chaos.md'), 'utf8');
  const sections = page.slice(page.indexOf('## Against your own cluster'));
  const files = [...sections.matchAll(/```yaml\n([^]*?)```/gu)].map(([, text = '']) =>
    parseTargetFile(text, ''),
  );
  t.deepEqual(
    files.map(({ faults }) => Object.keys(faults)),
    [['kill', 'pause', 'isolate', 'slow-network'], ['pause']],
  );
});
