import { connect } from '../../client/connect/connect.ts';
import type { Consumption, TraceStep } from '../../client/index.ts';
import { clusterConnection } from '../shared/cluster-client.ts';
import { formatOf, note, print, printList, printObject, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import type { Column } from '../shared/table.ts';

interface TraceOptions extends ClusterOptions, OutputOptions {
  readonly topic?: string | undefined;
}

const words: Readonly<Record<TraceStep['step'], string>> = {
  stored: 'stored',
  delayed: 'stored, waiting for its delivery time',
  half: 'stored, waiting for its transaction to end',
  synced: 'synced on a majority',
  delivered: 'delivered',
  acknowledged: 'acknowledged',
  givenBack: 'given back',
  doubted: 'possibly lost in transit to the client',
  filtered: 'skipped by a filter',
  reset: 'skipped or rewound in an offset reset',
  deadLettered: 'dead-lettered',
  redriven: 'redriven from the dead-letter topic',
  recalled: 'recalled',
  checked: 'transaction check sent to the producer',
  rolledBack: 'rolled back',
  expired: 'transaction expired',
};

const states: Readonly<Record<Consumption['state'], string>> = {
  notDelivered: 'has not received it yet',
  inHand: 'has received it but not acknowledged it yet',
  waits: 'has not acknowledged it and will receive it again',
  done: 'is done with it',
};

function timeOf(ms: number | undefined): string {
  return ms === undefined ? '?' : new Date(ms).toISOString();
}

function isStored(step: TraceStep['step']): boolean {
  return step === 'stored' || step === 'delayed' || step === 'half';
}

function details({ attempt, clientId, untilMs, broker, term, step }: TraceStep): string {
  const parts = [
    attempt === 0 ? '' : `attempt ${attempt}`,
    clientId === '' ? '' : `client ${clientId}`,
    untilMs === undefined ? '' : `until ${timeOf(untilMs)}`,
    isStored(step) && term > 0 ? `by ${broker === '' ? '?' : broker}, term ${term}` : '',
    step === 'synced' ? 'estimated time' : '',
  ];
  return parts.filter((part) => part !== '').join(', ');
}

const columns: readonly Column<TraceStep>[] = [
  { header: 'time', cell: ({ atMs }) => timeOf(atMs) },
  { header: 'step', cell: ({ step }) => words[step] },
  { header: 'topic', cell: ({ topic }) => topic },
  { header: 'queue', cell: ({ queueId }) => String(queueId ?? '-'), align: 'right' },
  { header: 'offset', cell: ({ queueOffset }) => String(queueOffset ?? '-'), align: 'right' },
  { header: 'group', cell: ({ group }) => group },
  { header: 'details', cell: details },
];

export async function traceMessage(id: string, { topic, ...options }: TraceOptions): Promise<void> {
  await using flotilla = await connect(clusterConnection(options));
  const trace = await flotilla.admin.messageTrace(id, { topic, timeoutMs: options.timeout });
  const format = formatOf(options);
  if (format === 'json' || format === 'yaml') return printObject(options, { messageId: id, ...trace }, id);
  printList(options, { rows: trace.steps, columns, name: ({ step }) => step });
  if (format === 'table')
    for (const { group, state, topic: name } of trace.consumption)
      print(`consumer group ${group} ${states[state]} (topic ${name})`);
  for (const gap of trace.gaps) note(`unknown: ${gap}`);
  return undefined;
}
