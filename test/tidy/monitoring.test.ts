import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { parse } from 'yaml';
import { z } from 'zod';
import { catalog } from '../../src/metrics/catalog.ts';
import { root } from './sources.ts';

const alertsPath = join(root, 'deploy', 'prometheus', 'alerts.yml');
const boardsPath = join(root, 'deploy', 'grafana');

const Alerts = z.object({
  groups: z.array(
    z.object({
      rules: z.array(
        z.object({
          alert: z.string(),
          expr: z.string(),
          annotations: z.object({ summary: z.string(), runbook: z.string() }),
        }),
      ),
    }),
  ),
});
const Board = z.object({
  uid: z.string(),
  panels: z.array(z.object({ title: z.string(), targets: z.array(z.object({ expr: z.string() })) })),
});

const alerts = Alerts.parse(parse(readFileSync(alertsPath, 'utf8'))).groups.flatMap(({ rules }) => rules);
const boards = readdirSync(boardsPath).map((name) =>
  Board.parse(JSON.parse(readFileSync(join(boardsPath, name), 'utf8'))),
);
const onBoards = boards.flatMap(({ uid, panels }) =>
  panels.flatMap(({ title, targets }) => targets.map(({ expr }) => ({ where: `${uid}, ${title}`, expr }))),
);
const expressions = [...onBoards, ...alerts.map(({ alert, expr }) => ({ where: alert, expr }))];

/** Series of an expression, as a scrape names them. */
function seriesOf(expr: string): readonly string[] {
  return expr.match(/\b(?:flotilla|nodejs|process)_[a-z0-9_]+/g) ?? [];
}

const declared = new Map(
  Object.entries(catalog).flatMap(([name, { kind, labels = [] }]) => {
    const parts = kind === 'histogram' ? ['_bucket', '_sum', '_count'] : [''];
    return parts.map((part) => [`${name}${part}`, { name, labels }] as const);
  }),
);

test('dashboards and alerts use only metrics and labels that exist', (t) => {
  t.true(boards.length >= 5 && alerts.length >= 10);
  for (const { where, expr } of expressions) {
    const series = seriesOf(expr);
    t.true(series.length > 0 || expr.startsWith('up{'), `${where}: ${expr}`);
    const labels = new Set(['instance', 'job', 'le']);
    for (const one of series) {
      t.true(declared.has(one), `${where} uses ${one}, which no process exposes`);
      for (const label of declared.get(one)?.labels ?? []) labels.add(label);
    }
    for (const [, list = ''] of expr.matchAll(/\bby \(([^)]*)\)/g))
      for (const label of list.split(/,\s*/)) t.true(labels.has(label), `${where}: no metric has ${label}`);
  }
});

test('every metric is on a dashboard', (t) => {
  const shown = new Set(onBoards.flatMap(({ expr }) => seriesOf(expr)).map((one) => declared.get(one)?.name));
  for (const name of Object.keys(catalog)) t.true(shown.has(name), name);
});

test('values that all brokers of a group report are counted once per broker group', (t) => {
  const replicated =
    /flotilla_(topics|dead_letters|delayed_messages|open_transactions) \* on \(instance\) \(flotilla_raft_is_leader == 1\)/;
  const found = onBoards.filter(({ expr }) => replicated.test(expr));
  t.is(found.length, 4);
  for (const { expr } of found) t.true(expr.startsWith('sum('), expr);
});

test('every alert has its runbook, every runbook its alert, and the docs list them all', (t) => {
  const overview = readFileSync(join(root, 'docs', 'monitoring.md'), 'utf8');
  const chart = readFileSync(join(root, 'deploy/helm/flotilla/templates/monitoring.yaml'), 'utf8');
  const all = [
    ...alerts,
    ...Array.from(chart.matchAll(/alert: (\w+)[^]*?runbook: (\S+)/g), ([, alert = '', runbook = '']) => ({
      alert,
      annotations: { runbook },
    })),
  ];
  for (const { alert, annotations } of all) {
    t.true(existsSync(join(root, annotations.runbook)), `${alert}: ${annotations.runbook}`);
    t.true(readFileSync(join(root, annotations.runbook), 'utf8').includes(alert), alert);
    t.true(overview.includes(`\`${alert}\``), alert);
  }
  const named = new Set(all.map(({ annotations }) => annotations.runbook));
  for (const page of readdirSync(join(root, 'docs', 'runbooks')))
    t.true(named.has(`docs/runbooks/${page}`), page);
});
