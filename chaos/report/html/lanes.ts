import { escapeXml } from '../escape.ts';
import { families } from '../../history/families.ts';
import { seconds } from '../format.ts';
import type { FaultImpact } from '../impact.ts';
import type { HistoryAnalysis } from '../report-content.ts';
import { left, timeGrid, TimeScale, width } from './scale.ts';

const rowHeight = 20;
const barHeight = 14;
/** Minimum bar width. Narrower bars are hard to see and to tap. */
const barLeast = 3;
const markWide = 9;
const markRowsMax = 6;
const axisHeight = 18;
/** Maximum number of faults listed, which keeps the page fast. */
export const faultsShown = 1000;
export const brokerColours = ['--one', '--two', '--three', '--four', '--five'] as const;

interface Lane {
  readonly name: string;
  readonly body: (y: number) => string;
}

/** Renders the timeline lanes: violations, faults by family, pauses and leaders. */
export function lanesOf(analysis: HistoryAnalysis): string {
  const scale = new TimeScale(analysis);
  const lanes: Lane[] = [
    ...violationLanes(analysis, scale),
    ...faultLanes(analysis, scale),
    ...(analysis.impact.pauses.length === 0
      ? []
      : [{ name: 'pauses', body: (y: number) => pausesAt(analysis, scale, y) }]),
    { name: 'leader', body: (y) => leadersAt(analysis, scale, y) },
  ];
  const height = lanes.length * rowHeight + axisHeight;
  const drawn = lanes.map(({ name, body }, row) => {
    const y = row * rowHeight;
    const text = `<text x="${left - 8}" y="${y + 14}" text-anchor="end">${escapeXml(name)}</text>`;
    return text + body(y + 3);
  });
  return [
    `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="Faults, pauses and leaders over time">`,
    timeGrid(scale, analysis, height - axisHeight, height - 5),
    ...drawn,
    '</svg>',
  ].join('');
}

interface Mark {
  readonly at: number;
  readonly x: number;
  readonly title: string;
}

/** One lost message violates several guarantees at once, so overlapping marks get separate rows. */
function violationLanes({ violations }: HistoryAnalysis, scale: TimeScale): Lane[] {
  const marks = violations.flatMap(({ check, text, excerpt }, at): Mark[] => {
    const event = excerpt.findLast(({ isHit }) => isHit)?.event;
    return event === undefined ? [] : [{ at, x: scale.x(event.t), title: `${check} ${text}` }];
  });
  const rows: Mark[][] = [];
  for (const mark of marks) {
    const isFree = (row: readonly Mark[]): boolean => row.every(({ x }) => Math.abs(x - mark.x) >= markWide);
    const row = rows.find(isFree) ?? (rows.length < markRowsMax ? undefined : rows.at(-1));
    if (row === undefined) rows.push([mark]);
    else row.push(mark);
  }
  return rows.map((row, index) => ({
    name: index === 0 ? 'violations' : '',
    body: (y) => row.map((mark) => markAt(mark, y)).join(''),
  }));
}

function markAt({ at, x, title }: Mark, y: number): string {
  const [from, to] = [x - markWide / 2, x + markWide / 2].map((edge) => edge.toFixed(1));
  const points = `${from},${y} ${to},${y} ${x.toFixed(1)},${y + barHeight}`;
  return `<a id="mark-${at}" href="#violation-${at}"><polygon class="mark" points="${points}"><title>${escapeXml(title)}</title></polygon></a>`;
}

function faultLanes({ impact }: HistoryAnalysis, scale: TimeScale): Lane[] {
  const faults = impact.faults.slice(0, faultsShown).map((fault, at) => ({ fault, at }));
  return families.flatMap((family) => {
    const own = faults.filter(({ fault }) => fault.family === family);
    if (own.length === 0) return [];
    const body = (y: number): string => own.map(({ fault, at }) => faultBar(fault, at, scale, y)).join('');
    return [{ name: family, body }];
  });
}

function faultBar(fault: FaultImpact, at: number, scale: TimeScale, y: number): string {
  const { name, node = '', startedAt, endedAt, effective, pauseMs } = fault;
  const pauseText = effective ? `longest pause ${seconds(pauseMs ?? 0)}` : 'had no effect';
  const title = `${scale.seconds(startedAt).toFixed(1)} s: ${name} ${node}, ${pauseText}`;
  const bar = rect(scale, { from: startedAt, to: endedAt, y, kind: effective ? 'fault' : 'useless' }, title);
  return `<a id="bar-${at}" href="#fault-${at}">${bar}</a>`;
}

function pausesAt({ impact }: HistoryAnalysis, scale: TimeScale, y: number): string {
  return impact.pauses
    .map(({ from, to }) => {
      const title = `no acknowledgement for ${seconds((to - from) / 1e6)}`;
      return rect(scale, { from, to, y, kind: 'silence' }, title);
    })
    .join('');
}

/** The leader of each term until the next one begins, with gaps between leaders. */
function leadersAt({ elections }: HistoryAnalysis, scale: TimeScale, y: number): string {
  const brokers = brokersOf(elections.flatMap(({ leader }) => leader ?? []));
  return elections
    .map(({ at, term, leader }, index) => {
      if (leader === undefined) return '';
      const to = elections[index + 1]?.at ?? scale.endNs;
      if (to <= scale.startNs) return '';
      const colour = brokerColours[brokers.indexOf(leader) % brokerColours.length] ?? '--one';
      const bar = rect(scale, { from: at, to, y, kind: 'leader', colour }, `${leader} leads term ${term}`);
      const from = scale.x(at);
      const text = String(term);
      if (scale.x(to) - from < 8 + text.length * 7) return bar;
      return `${bar}<text class="term" x="${(from + 4).toFixed(1)}" y="${y + 11}">${text}</text>`;
    })
    .join('');
}

export function brokersOf(leaders: readonly string[]): string[] {
  return [...new Set(leaders)].sort();
}

function rect(
  scale: TimeScale,
  bar: { from: number; to: number; y: number; kind: string; colour?: string },
  title: string,
): string {
  const from = scale.x(bar.from);
  const wide = Math.max(barLeast, scale.x(bar.to) - from);
  const fill = bar.colour === undefined ? '' : ` fill="var(${bar.colour})"`;
  return `<rect class="${bar.kind}"${fill} x="${from.toFixed(1)}" y="${bar.y}" width="${wide.toFixed(1)}" height="${barHeight}"><title>${escapeXml(title)}</title></rect>`;
}
