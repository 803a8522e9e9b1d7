import { escapeXml } from '../escape.ts';
import { quantile } from '../impact.ts';
import type { HistoryAnalysis } from '../report-content.ts';
import { left, timeGrid, TimeScale, width } from './scale.ts';

const height = 130;
const top = 6;
const floor = height - 6;

export const seriesColours = ['--one', '--two', '--three', '--four', '--five', '--soft', '--good', '--bad'];

/** One line, or one layer of a stack. A step without a value is a gap. */
interface Series {
  readonly name: string;
  /** A colour variable from the style sheet, such as `--good`. */
  readonly colour: string;
  readonly values: readonly (number | undefined)[];
}

interface ChartPlan {
  readonly title: string;
  readonly unit: string;
  readonly series: readonly Series[];
}

/** A y-axis. `part` maps a value to a height from 0 to 1, and `marks` are the values of the grid lines. */
interface Axis {
  readonly part: (value: number) => number;
  readonly marks: readonly number[];
}

/** Renders a stacked area chart over the duration of the run. */
export function stackedChart(analysis: HistoryAnalysis, plan: ChartPlan): string {
  const count = analysis.timeline.steps.length;
  const layers: { readonly colour: string; readonly lower: number[]; readonly upper: number[] }[] = [];
  let lower = Array.from({ length: count }, () => 0);
  for (const { values, colour } of plan.series) {
    const upper = lower.map((base, i) => base + (values[i] ?? 0));
    layers.push({ colour, lower, upper });
    lower = upper;
  }
  const most = Math.max(...lower);
  const usual =
    quantile(
      lower.toSorted((a, b) => a - b),
      0.95,
    ) ?? 0;
  // Clip the peaks, because a burst of responses after a pause would flatten the rest of the chart.
  const isCut = most > 3 * usual && usual > 0;
  const axis = linearAxis(isCut ? 1.5 * usual : most);
  const place = placing(analysis, axis);
  const body = layers.map((layer) => {
    const points = [...layer.upper.map(place), ...layer.lower.map(place).reverse()];
    return `<polygon points="${points.join(' ')}" fill="var(${layer.colour})"/>`;
  });
  const unit = isCut ? `${plan.unit}, peaks cut off` : plan.unit;
  return chart(analysis, { ...plan, unit }, { axis, body: body.join('') });
}

/** Renders a line chart over the duration of the run. */
export function lineChart(analysis: HistoryAnalysis, plan: ChartPlan, scale: 'linear' | 'log'): string {
  const values = plan.series.flatMap((one) => one.values.map((value) => value ?? 0));
  const axis = (scale === 'log' ? logAxis : linearAxis)(Math.max(0, ...values));
  const place = placing(analysis, axis);
  const body = plan.series.flatMap(({ values: line, colour }) =>
    stretches(line).map((stretch) => {
      const points = stretch.map(({ step, value }) => place(value, step));
      // A line needs at least two points to be visible.
      if (points.length === 1) points.push(place(stretch[0]?.value ?? 0, (stretch[0]?.step ?? 0) + 0.5));
      return `<polyline points="${points.join(' ')}" fill="none" stroke="var(${colour})" stroke-width="1.5"/>`;
    }),
  );
  return chart(analysis, plan, { axis, body: body.join('') });
}

function stretches(values: readonly (number | undefined)[]): { step: number; value: number }[][] {
  const found: { step: number; value: number }[][] = [];
  let open: { step: number; value: number }[] | undefined;
  for (const [step, value] of values.entries()) {
    if (value === undefined) open = undefined;
    else {
      if (open === undefined) found.push((open = []));
      open.push({ step, value });
    }
  }
  return found;
}

function placing(
  { timeline: { steps } }: HistoryAnalysis,
  axis: Axis,
): (value: number, step: number) => string {
  const wide = width - left;
  return (value, step) => {
    const x = left + ((step + 0.5) / steps.length) * wide;
    return `${x.toFixed(1)},${heightOf(axis, value).toFixed(1)}`;
  };
}

function heightOf({ part }: Axis, value: number): number {
  return floor - part(value) * (floor - top);
}

function linearAxis(most: number): Axis {
  const power = 10 ** Math.floor(Math.log10(Math.max(most, 1)));
  const end = [1, 2, 5, 10].map((factor) => factor * power).find((nice) => nice >= most) ?? most;
  return { part: (value) => value / end, marks: [0, end / 2, end] };
}

/** Returns a logarithmic axis from 1 to the first power of ten that is at least `most`. */
function logAxis(most: number): Axis {
  const decades = Math.max(1, Math.ceil(Math.log10(Math.max(most, 1))));
  const marks = Array.from({ length: decades + 1 }, (_, power) => 10 ** power);
  return { part: (value) => Math.log10(Math.max(value, 1)) / decades, marks };
}

function chart(
  analysis: HistoryAnalysis,
  { title, unit, series }: ChartPlan,
  { axis, body }: { readonly axis: Axis; readonly body: string },
): string {
  const lines = axis.marks.map((value) => {
    const y = heightOf(axis, value).toFixed(1);
    return `<line class="grid" x1="${left}" x2="${width}" y1="${y}" y2="${y}"/><text x="${left - 6}" y="${y}" dy="4" text-anchor="end">${shortNumber(value)}</text>`;
  });
  const scale = new TimeScale(analysis);
  const pauses = analysis.impact.pauses.map(({ from, to }) => {
    const x = scale.x(from);
    return `<rect class="pause" x="${x.toFixed(1)}" y="0" width="${(scale.x(to) - x).toFixed(1)}" height="${height}"/>`;
  });
  return [
    `<h3>${escapeXml(title)}<small>${escapeXml(unit)}</small>${series.length > 1 ? series.map(keyOf).join('') : ''}</h3>`,
    `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escapeXml(`${title}, ${unit}`)}">`,
    timeGrid(scale, analysis, height),
    ...pauses,
    ...lines,
    body,
    '</svg>',
  ].join('');
}

function keyOf({ name, colour }: Series): string {
  return `<span><i style="background:var(${colour})"></i>${escapeXml(name)}</span>`;
}

function shortNumber(value: number): string {
  return value >= 1000 ? `${Number((value / 1000).toFixed(1))}k` : String(Number(value.toFixed(1)));
}
