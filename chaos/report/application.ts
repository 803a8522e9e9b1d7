import { count, tableLines, type Column } from '../../src/cli/shared/table.ts';
import type { Judgement } from '../checks/run-checks.ts';
import { plural, seconds } from './format.ts';

export interface TopicCounts {
  readonly topic: string;
  readonly sent: number;
  /** Deliveries after a message's first one, summed over its consumers. */
  readonly redelivered: number;
  /** The redelivered messages, in the order of their first redelivery. */
  readonly redeliveredIds: readonly { readonly id: string; readonly times: number }[];
  readonly deadLettered: number;
  /** The backlog of each consumer group and persistent MQTT session. A session's includes messages that match none of its filters. */
  readonly unconsumed: readonly {
    readonly kind: 'group' | 'session';
    readonly name: string;
    readonly messages: number;
  }[];
}

export interface LagSample {
  /** The time in the history, in ns. */
  readonly t: number;
  readonly messages: number;
}

export interface ConsumerLag {
  /** A description such as "group billing on orders". */
  readonly consumer: string;
  readonly samples: readonly LagSample[];
}

/** The result of the user's own test. */
export interface ApplicationReport {
  readonly command: string;
  /** A timeout counts as `failed`. `stopped` means that the test was inconclusive. */
  readonly outcome: 'passed' | 'failed' | 'stopped';
  /** Null unless the command exited by itself. */
  readonly exitCode: number | null;
  readonly summary: string;
  /** How long the command ran, and its time limit. */
  readonly tookMs: number;
  readonly limitMs: number;
  /** The faults that the run injects if the test lasts long enough. */
  readonly plannedFaults: readonly string[];
  /** The last lines of the command's output. */
  readonly output: readonly string[];
  readonly service:
    | {
        readonly kills: number;
        /** How many of the kills came between a handler's end and the redelivery of its message. */
        readonly aimedKills: number;
        /** How often the `--app` command ended by itself. */
        readonly exits: number;
      }
    | undefined;
  /** Undefined if the cluster could not be read. */
  readonly topics: readonly TopicCounts[] | undefined;
  readonly lag: readonly ConsumerLag[];
}

/** The additional results of the profile `ci`. */
export interface ApplicationResults {
  readonly application?: ApplicationReport;
  /** The verdict without the test's result. */
  readonly clusterVerdict?: Judgement['verdict'];
}

/** Adds the test's result to the cluster's verdict, which decides the exit code. */
export function withApplication(
  judgement: Judgement,
  application: ApplicationReport | undefined,
): Judgement & ApplicationResults {
  if (application === undefined) return judgement;
  const { outcome, summary } = application;
  const both = { ...judgement, clusterVerdict: judgement.verdict, application };
  if (outcome === 'passed') return both;
  if (outcome === 'failed') return { ...both, verdict: 'violated' };
  const verdict = judgement.verdict === 'valid' ? 'invalid run' : judgement.verdict;
  return { ...both, verdict, reasons: [summary, ...judgement.reasons] };
}

type Verdicts = Pick<Judgement, 'verdict'> & ApplicationResults;

/** Returns the verdict for readers, in which only a broken guarantee is a violation. */
export function headlineOf({ verdict, clusterVerdict, application }: Verdicts): string {
  return application?.outcome === 'failed' && clusterVerdict !== 'violated' ? 'test failed' : verdict;
}

export const clusterTexts = {
  valid: 'Flotilla kept its guarantees',
  violated: 'Flotilla violated a guarantee',
  'invalid run': "the check of Flotilla's guarantees was inconclusive",
} as const;

const idsShown = 10;
/** A test that uses more of its time limit may exceed it with another seed. */
const limitShare = 0.75;
const backlogsShown = 5;

function describeBacklogs({ unconsumed }: TopicCounts): string {
  if (unconsumed.length === 0) return 'no consumer group';
  const backlogs = unconsumed
    .filter(({ messages }) => messages > 0)
    .map(
      ({ kind, name, messages }) =>
        `${kind === 'session' ? 'at most ' : ''}${count(messages)} (${kind} ${name})`,
    );
  if (backlogs.length === 0) return '0';
  return backlogs.slice(0, backlogsShown).join(', ') + (backlogs.length > backlogsShown ? ', ...' : '');
}

export const topicColumns: readonly Column<TopicCounts>[] = [
  { header: 'topic', cell: ({ topic }) => topic },
  { header: 'sent', cell: ({ sent }) => count(sent), align: 'right' },
  { header: 'redelivered', cell: ({ redelivered }) => count(redelivered), align: 'right' },
  { header: 'dead-lettered', cell: ({ deadLettered }) => count(deadLettered), align: 'right' },
  { header: 'unconsumed', cell: describeBacklogs, isProse: true },
];

export function peakOf({ samples }: ConsumerLag): number {
  return samples.reduce((peak, { messages }) => Math.max(peak, messages), 0);
}

export function describeId({ id, times }: TopicCounts['redeliveredIds'][number]): string {
  return times === 1 ? id : `${id} (${count(times)} times)`;
}

/** Says what the run could not test. Returns undefined if messages were redelivered, also to a restarted application. */
export function caveatOf({ topics, service, outcome }: ApplicationReport): string | undefined {
  if (topics === undefined) return 'The harness could not read the topics.';
  if (topics.every(({ redelivered }) => redelivered === 0))
    return 'No message was redelivered, so this run proved nothing about duplicates.';
  if (outcome !== 'passed' || (service?.aimedKills ?? 0) > 0) return undefined;
  return 'No kill was timed to a redelivery, so this run did not prove that duplicates are detected after a restart. That needs --app and the faults kill-app and redeliver.';
}

function adviceOf({ outcome, exitCode, topics, tookMs, limitMs }: ApplicationReport): string | undefined {
  if (topics?.every(({ sent }) => sent === 0) === true)
    return 'The commands sent no message. Check that they use the addresses in the FLOTILLA_* variables.';
  if (exitCode === null) return undefined;
  if (outcome === 'failed' && topics?.some(({ redelivered }) => redelivered > 0) === true)
    return 'Messages were redelivered. If the test passes without faults, check that every handler is idempotent, and that it stores the ids durably before it acknowledges.';
  if (tookMs < limitShare * limitMs) return undefined;
  return `The test took ${seconds(tookMs)} of its limit of ${seconds(limitMs)}. Raise --duration, because a fault can make a message wait until its lease expires.`;
}

export function notesOf(report: ApplicationReport): readonly string[] {
  const { service, lag } = report;
  const [highest] = lag.toSorted((a, b) => peakOf(b) - peakOf(a));
  return [
    highest && `The highest lag was ${plural(peakOf(highest), 'message')} (${highest.consumer}).`,
    service &&
      `The application was killed ${plural(service.kills, 'time')} (${count(service.aimedKills)} just before a redelivery), and ended by itself ${plural(service.exits, 'time')}.`,
    adviceOf(report),
  ].filter((note) => note !== undefined);
}

function idLines({ topic, redeliveredIds: ids }: TopicCounts): readonly string[] {
  if (ids.length === 0) return [];
  const rest = ids.length > idsShown ? ` and ${count(ids.length - idsShown)} more` : '';
  return [`Redelivered in ${topic}: ${ids.slice(0, idsShown).map(describeId).join(', ')}${rest}`];
}

/** Describes the application's run in plain text. */
export function applicationLines(report: ApplicationReport): readonly string[] {
  const { command, summary, topics = [] } = report;
  const caveat = caveatOf(report);
  return [
    `${command}: ${summary}`,
    ...(topics.length === 0 ? [] : tableLines(topics, topicColumns, false).map((line) => `  ${line}`)),
    ...topics.flatMap(idLines),
    ...notesOf(report),
    ...(caveat === undefined ? [] : [caveat]),
  ];
}
