// Generates docs/reference/{cli,config,errors,limits,metrics}.md, deploy/grafana/*.json, and the Helm chart's schema and `files`
// from the code, and docs/performance-*.svg from bench/results. Run `npm run build` first.
// With `--check`, it writes nothing and exits with 1 if a file is out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { format, resolveConfig } from 'prettier';
import { longestTimeoutMs } from '../dist/src/net/grpc-deadline.js';
import { serverResetLimit } from '../dist/src/net/stream-resets.js';
import { boardFiles } from './boards.mjs';
import { chartSchema } from './chart-schema.mjs';
import { limitTables } from './limits/tables.mjs';
import { overloadChart } from './overload-chart.mjs';
import { ratioChart } from './ratio-chart.mjs';
import { buildChaosProgram } from '../dist/chaos/cli/program.js';
import { exitCodeRows } from '../dist/src/cli/shared/exit-codes.js';
import { buildProgram } from '../dist/src/cli/program.js';
import { errorRows } from '../dist/src/cli/errors/run.js';
import { brokerKeys, namesrvKeys } from '../dist/src/config/keys.js';
import { envName } from '../dist/src/config/layers.js';
import * as metrics from '../dist/src/metrics/catalog.js';
import { OpenFiles, openFilesWanted } from '../dist/src/runtime/open-files.js';

const generated = 'This page is generated from the code by `npm run docs`.';

function cell(text) {
  return String(text).replaceAll('|', '\\|').replaceAll('<', '&lt;');
}

function table(headers, rows) {
  const line = (cells) => `| ${cells.map(cell).join(' | ')} |`;
  return [line(headers), line(headers.map(() => '---')), ...rows.map(line)].join('\n');
}

function leaves(command, path) {
  if (command.commands.length === 0) return [[path, command]];
  return command.commands.flatMap((child) => leaves(child, `${path} ${child.name()}`));
}

function helpOf(command) {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part), getOutHelpWidth: () => 100 });
  command.outputHelp();
  return text.trimEnd();
}

const connectionOptions = /\nConnection options:\n((?: .+\n)+)/;

/** `login` and `logout` accept only some of the connection options, so their help stays complete. */
function shortened(help) {
  return help.replace(connectionOptions, (all) =>
    all.includes('--credentials') ? '  and the connection options\n' : all,
  );
}

function cliPage() {
  // The main CLI only has a stub for `chaos`. The chaos harness defines the options.
  const commands = leaves(buildProgram(), 'flotilla').flatMap(([path, command]) =>
    path === 'flotilla chaos' ? leaves(buildChaosProgram(), path) : [[path, command]],
  );
  const texts = commands.map(([path, command]) => [path, helpOf(command)]);
  const [, connection] = texts
    .map(([, text]) => connectionOptions.exec(text))
    .find((match) => match !== null);
  return [
    '# Commands',
    generated,
    'Commands write data to stdout and everything else to stderr. Each error reports what failed, why, what to do next, and an error code.',
    '## Exit codes',
    table(['code', 'meaning'], exitCodeRows),
    '## Connection options',
    'Every command that connects to a cluster accepts these options, unless its section lists fewer:',
    '```\n' + connection + '```',
    ...texts.flatMap(([path, text]) => [`## ${path}`, '```\n' + shortened(text) + '\n```']),
  ];
}

function keyTable(keys) {
  return table(
    ['key', 'type', 'default', 'environment', 'meaning'],
    Object.entries(keys).map(([name, key]) => [
      `\`${name}\``,
      key.type,
      key.fallback ?? (key.required ? 'required' : 'none'),
      `\`${envName(name)}\``,
      key.about,
    ]),
  );
}

function configPage() {
  return [
    '# Configuration',
    generated,
    'Each key can be set in four places, listed from lowest to highest precedence: the default, the YAML file (`-c`), an environment ' +
      'variable, and a flag or `--set KEY=VALUE`. `flotilla config print broker` shows every value and its origin. ' +
      'For key completion in editors, use the JSON Schema that `flotilla config schema broker` prints.',
    '- An unknown key is an error, and the message suggests the closest valid key. A `FLOTILLA_…` variable that does not resemble any ' +
      'key is ignored with a warning, because Kubernetes creates such variables for a Service named `flotilla`.\n' +
      '- An empty environment variable is treated as unset. An empty value in the file or in a flag selects the default.\n' +
      '- Durations and sizes require a unit. Durations use `ms`, `s`, `m`, `h`, `d` and `w` or their English names, largest first: `250ms`, `1h30m`, `2 weeks`.\n' +
      '- As in Kubernetes, `16MiB` and `150Gi` are powers of 1024, whereas `40GB` and `40G` are powers of 1000. The ambiguous `512m` and `1Gb` are errors.\n' +
      '- Write numbers without thousands separators. Where only a whole number is valid, `20.000` is an error. In a duration, a size or a rate that may be a fraction, the dot is a decimal point, so `1.500GB` means `1.5GB`. Because it could also separate thousands, such a value causes a warning: write `1.5GB` or `1500GB`, and `1.1250s` for `1.125s`. Command options and resource files follow the same rules.\n' +
      '- The file must be encoded as UTF-8, or as UTF-16 with a byte order mark.',
    '## Broker',
    keyTable(brokerKeys),
    '## NameServer',
    keyTable(namesrvKeys),
    '## Example',
    '```yaml\ncluster: demo\ngroup: g0\nname: broker-0\ndataDir: /var/lib/flotilla\nlisten: 10.0.0.1:10911\npeerListen: 10.0.0.1:10912\n' +
      'adminListen: 127.0.0.1:10913\nnamesrv: [10.0.0.1:9876, 10.0.0.2:9876]\nmembers:\n' +
      '  - { name: broker-0, peerAddress: 10.0.0.1:10912, clientAddress: 10.0.0.1:10911 }\n' +
      '  - { name: broker-1, peerAddress: 10.0.0.2:10912, clientAddress: 10.0.0.2:10911 }\n' +
      '  - { name: broker-2, peerAddress: 10.0.0.3:10912, clientAddress: 10.0.0.3:10911 }\n' +
      'commitLog:\n  durability: fsync\n```',
  ];
}

function errorsPage() {
  return [
    '# Error codes',
    generated,
    'The `retry` column shows whether a retry can succeed: `yes` (later), `elsewhere` (on another broker), `no` (only after you fix the cause) or ' +
      '`unknown` (the first attempt may have taken effect). The `exit` column is the exit code of a command that fails with the error.',
    table(
      ['code', 'retry', 'exit', 'meaning', 'what to do'],
      errorRows().map(({ code, retry, exitCode, meaning, next }) => [
        `\`${code}\``,
        retry,
        exitCode,
        meaning,
        next,
      ]),
    ),
  ];
}

function openFileRows() {
  return [256, 1024, openFilesWanted, 65_536].map((limit) => {
    const files = new OpenFiles(() => limit);
    return [limit, files.endOf('client'), files.endOf('peer'), files.endOf('admin')].map((n) =>
      n.toLocaleString('en-US'),
    );
  });
}

function limitsPage() {
  return [
    '# Limits',
    generated,
    'Each value is a maximum, and Flotilla refuses a request that exceeds it, unless the row says otherwise. A refused request stores nothing.',
    ...limitTables().flatMap(({ title, note, header, rows }) => [`## ${title}`, note, table(header, rows)]),
    '## Connections',
    'Each gRPC call can have 1 MiB in flight, so a large message needs few round trips on a high-latency link. The server buffers up to ' +
      '1 MiB of unread data per call, in addition to the message that is being received. A connection can have 10,000 open calls. ' +
      'Flotilla connects to its brokers and NameServers directly and ignores `http_proxy` and similar variables.',
    `The CLI shortens a \`--timeout\` to ${longestTimeoutMs / 86_400_000} days, and a server may do the same to a gRPC deadline.`,
    '### Cancelled calls',
    'A gRPC client resets an HTTP/2 stream for each call that it cancels or that times out. A server closes a connection that resets too many, which fails ' +
      "its other calls. It logs the cause as `the client port rejects connections from` the client's address.",
    table(
      ["The server's Node.js", 'Resets in a burst', 'Resets per second'],
      Object.entries({ '22.10 or later': '22.10.0', 'Earlier versions': '20.19.0' }).map(([name, version]) =>
        [name].concat(Object.values(serverResetLimit(version)).map((value) => value.toLocaleString('en-US'))),
      ),
    ),
    'The SDK spreads its calls over enough connections for the lower limit. For other clients with more than 1,000 calls ' +
      'in flight, run the servers on Node.js 22.10 or later.',
    '## Slow links',
    'Large messages replicate slowly over a slow link. At 1 Mbit/s, a 2 MiB message takes 17 s to reach a follower, plus 17 s to reach the leader if the ' +
      "client sent it to another broker. The cluster allows 10 s plus 17 s per MiB, within the client's deadline. " +
      "Messages queued behind a large message are delayed too. If all of a broker's traffic shares a 1 Mbit/s link, heartbeats can arrive late. In that case, set " +
      '`raft.electionTimeout` to 5 s on all brokers in the group.',
    '## Open files',
    'Each connection uses a file descriptor on its broker or NameServer, and the operating system limits the number of open files per process. Some descriptors are ' +
      'reserved for the log and the stored state, so clients cannot stop a broker by exhausting them. When the process reaches the number of ' +
      'open files shown in the table, it immediately closes new connections to that port, and the client tries another broker.',
    table(['open file limit', 'client port', 'peer port', 'admin port'], openFileRows()),
    'A process needs about 50 open files for itself, and up to 300 while Node.js loads its code. A NameServer has one port for clients and brokers, so its limit must cover the connections of both. ' +
      `A process logs a warning at startup if the limit is below ${openFilesWanted.toLocaleString('en-US')}, and when it refuses ` +
      'connections. Refused connections are counted in `flotilla_connections_turned_away_total{port}`; `process_open_fds` and ' +
      '`process_max_fds` report the current usage and the limit.',
    'Only the hard limit matters, because Node.js raises the soft limit to match it. Raise the hard limit where the process is started (see the table), or with ' +
      '`prlimit --pid PID --nofile=65536:65536` while the process is running:',
    table(
      ['started by', 'setting'],
      [
        ['systemd', '`LimitNOFILE=65536`'],
        ['docker', '`--ulimit nofile=65536:65536`'],
        ['a shell', '`ulimit -n 65536`; to make it permanent, edit `/etc/security/limits.conf`'],
        ['launchd (macOS)', '`launchctl limit maxfiles 65536 65536`'],
      ],
    ),
    'If the system reports no limit, as on Windows, every connection is accepted.',
  ];
}

function metricTable(declared) {
  return table(
    ['metric', 'kind', 'labels', 'meaning'],
    Object.entries(declared).map(([name, { kind, labels = [], help }]) => [
      `\`${name}\``,
      kind,
      labels.map((label) => `\`${label}\``).join(', '),
      help,
    ]),
  );
}

function metricsPage() {
  return [
    '# Metrics',
    generated,
    'Brokers and NameServers serve `/metrics` on their admin port in the Prometheus text format. ' +
      '[Monitoring](../monitoring.md) describes the dashboards and alerts.',
    'Each leader keeps its own counters, which do not carry over to a new leader, so sum rates across all brokers: ' +
      '`sum by (topic) (rate(flotilla_messages_in_total[1m]))`.',
    'The busiest topics, the busiest topic and consumer group pairs, and the consumer groups with the most lag get their own ' +
      'series, up to `metrics.maxSeries` of each. The rest are aggregated under the label value `(others)`.',
    '## Brokers and NameServers',
    metricTable({ ...metrics.processMetrics, ...metrics.gatewayMetrics }),
    '## Brokers: messages',
    metricTable(metrics.messageMetrics),
    '## Brokers: MQTT',
    'Only brokers with `mqtt.listen` report these metrics.',
    metricTable(metrics.mqttMetrics),
    '## Brokers: AMQP and STOMP',
    'Only brokers with `amqp.listen` or `stomp.listen` report these metrics.',
    metricTable(metrics.protocolMetrics),
    '## Brokers: gateway workers',
    'Only brokers with `gateway.workers` report these metrics. [Monitoring](../monitoring.md#gateway-workers) explains how the other metrics include the workers.',
    metricTable(metrics.workerMetrics),
    '## Brokers: Raft',
    metricTable(metrics.raftMetrics),
    '## Brokers: storage',
    metricTable(metrics.storageMetrics),
    '## NameServers',
    metricTable(metrics.namesrvMetrics),
  ];
}

const pages = {
  'cli.md': cliPage(),
  'config.md': configPage(),
  'errors.md': errorsPage(),
  'limits.md': limitsPage(),
  'metrics.md': metricsPage(),
};
const files = [
  ...Object.entries(pages).map(([name, parts]) => [`docs/reference/${name}`, parts.join('\n\n')]),
  ['docs/performance-ratios.svg', ratioChart()],
  ['docs/performance-overload.svg', overloadChart()],
  ...boardFiles().map(([name, text]) => [`deploy/grafana/${name}`, text]),
  ['deploy/helm/flotilla/values.schema.json', chartSchema()],
  // A chart can read only its own files, so it has copies of the dashboards and alerts.
  ...boardFiles().map(([name, text]) => [`deploy/helm/flotilla/files/grafana/${name}`, text]),
  [
    'deploy/helm/flotilla/files/alerts.yml',
    '# Generated from deploy/prometheus/alerts.yml by `npm run docs`.\n' +
      readFileSync(new URL('../deploy/prometheus/alerts.yml', import.meta.url), 'utf8'),
  ],
];
const check = process.argv.includes('--check');
for (const [name, source] of files) {
  const path = fileURLToPath(new URL(`../${name}`, import.meta.url));
  // Prettier has no parser for SVG.
  const text = name.endsWith('.svg')
    ? source
    : await format(source, { ...(await resolveConfig(path)), filepath: path });
  if (!check) writeFileSync(path, text);
  else if (readFileSync(path, 'utf8') !== text) {
    console.error(`${name} differs from the code: run npm run docs`);
    process.exitCode = 1;
  }
}
