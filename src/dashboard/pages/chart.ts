import { span } from '../../model/figures.ts';
import type { Sample } from '../model.ts';
import { markup, type Markup } from './markup.ts';
import { moment, rate } from './words.ts';

interface Frame {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly max: number;
  readonly width: number;
  readonly height: number;
}

/**
 * If two samples are further apart than this, the chart leaves a gap between them. Samples are missing for periods in which no
 * one had the page open or the cluster did not respond.
 */
const gapMs = 20_000;

/** Returns the SVG path through the samples. */
function path(samples: readonly Sample[], { fromMs, untilMs, max, width, height }: Frame): string {
  let lastMs = -Infinity;
  const points = samples.map(({ atMs, value }) => {
    const x = ((atMs - fromMs) / Math.max(1, untilMs - fromMs)) * width;
    const y = height - (value / Math.max(1, max)) * height;
    const move = atMs - lastMs > gapMs ? 'M' : 'L';
    lastMs = atMs;
    return `${move}${x.toFixed(1)} ${y.toFixed(1)}`;
  });
  return points.join('');
}

/**
 * Renders a small line chart without axes. The chart is empty until there are two samples.
 * @param top the lowest allowed maximum of the y-axis, which keeps small fluctuations from looking like large swings
 */
export function sparkline(samples: readonly Sample[], meaning: string, top: number): Markup {
  const [first, last] = [samples[0], samples.at(-1)];
  const isLine = first !== undefined && last !== undefined && samples.length > 1;
  const max = Math.max(top, ...samples.map(({ value }) => value));
  const frame = { fromMs: first?.atMs ?? 0, untilMs: last?.atMs ?? 0, max, width: 100, height: 20 };
  return markup`<svg class="sparkline" viewBox="0 -2 100 24" preserveAspectRatio="none" role="img" aria-label="${meaning}">${
    isLine && markup`<path d="${path(samples, frame)}"/>`
  }</svg>`;
}

interface Line {
  /** The name of the chart line, which serves as both its CSS class and its legend label. */
  readonly name: string;
  readonly samples: readonly Sample[];
}

interface Mark {
  readonly atMs: number;
  readonly text: string;
}

const [width, height] = [600, 150];
const shortestMs = 60_000;
const rowsMax = 30;

/** The unit and number format of a chart. */
interface Scale {
  /** The unit, such as "per second", which the legend shows after the name of each line. */
  readonly unit: string;
  readonly show: (value: number) => string;
}

const perSecond: Scale = { unit: 'per second', show: rate };

/** Renders a time series chart with event markers and a table of its values. */
export function lineChart(
  lines: readonly Line[],
  marks: readonly Mark[],
  nowMs: number,
  { unit, show }: Scale = perSecond,
): Markup {
  const all = lines.flatMap(({ samples }) => samples);
  const fromMs = Math.min(nowMs - shortestMs, ...all.map(({ atMs }) => atMs));
  const max = ceiling(Math.max(1, ...all.map(({ value }) => value)));
  const frame = { fromMs, untilMs: nowMs, max, width, height };
  const legend = lines.map(({ name, samples }) => {
    const last = samples.at(-1);
    const isKnown = last !== undefined && nowMs - last.atMs <= gapMs;
    return markup`<span class="${name}"><strong>${isKnown ? show(last.value) : '–'}</strong> ${name} ${unit}</span>`;
  });
  const shown = marks.filter(({ atMs }) => atMs >= fromMs);
  return markup`<figure class="chart"><figcaption>${legend}</figcaption>
<div class="plot"><span class="top">${show(max)}</span><svg viewBox="0 0 ${width} ${height}" preserveAspectRatio="none" aria-hidden="true">${shown.map(
    ({ atMs, text }) => {
      const x = (((atMs - fromMs) / (nowMs - fromMs)) * width).toFixed(1);
      return markup`<path class="mark" d="M${x} 0V${height}"><title>${text}</title></path>`;
    },
  )}${lines.map(({ name, samples }) => markup`<path class="${name}" d="${path(samples, frame)}"/>`)}</svg>
<span>${span(nowMs - fromMs)} ago</span><span class="now">now</span></div>
<details><summary>Show as table</summary>${numbers(lines, { unit, show })}</details></figure>`;
}

function numbers(lines: readonly Line[], { unit, show }: Scale): Markup {
  const [first] = lines;
  const step = Math.ceil((first?.samples.length ?? 0) / rowsMax);
  const rows = first?.samples.filter((_, at) => at % step === 0).toReversed() ?? [];
  const valueAt = (atMs: number, { samples }: Line): string => {
    const sample = samples.find((one) => one.atMs === atMs);
    return sample === undefined ? 'unknown' : show(sample.value);
  };
  return markup`<table><thead><tr><th scope="col">Time</th>${lines.map(
    ({ name }) => markup`<th scope="col" class="number">${name} ${unit}</th>`,
  )}</tr></thead><tbody>${rows.map(
    ({ atMs }) =>
      markup`<tr><td>${moment(atMs)}</td>${lines.map((line) => markup`<td class="number">${valueAt(atMs, line)}</td>`)}</tr>`,
  )}</tbody></table>`;
}

/** Rounds up to a readable axis maximum: one significant digit, or 1.5 or 2.5 times a power of ten. */
function ceiling(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10].find((step) => step * power >= value) ?? 10) * power;
}
