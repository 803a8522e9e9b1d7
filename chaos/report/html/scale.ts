import { escapeXml } from '../escape.ts';
import type { HistoryAnalysis } from '../report-content.ts';

/** The width of all time charts in viewBox units. They share one time axis. */
export const width = 1130;
export const left = 92;

/** Maps history times to x positions. */
export class TimeScale {
  readonly startNs: number;
  readonly endNs: number;

  constructor({ timeline: { startNs, stepMs, steps } }: HistoryAnalysis) {
    this.startNs = startNs;
    this.endNs = startNs + steps.length * stepMs * 1e6;
  }

  x(ns: number): number {
    const part = (ns - this.startNs) / (this.endNs - this.startNs);
    return left + Math.min(1, Math.max(0, part)) * (width - left);
  }

  /** Seconds since the load began. */
  seconds(ns: number): number {
    return (ns - this.startNs) / 1e9;
  }
}

const niceMarksS = [0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600] as const;
const marksMax = 16;

/** Renders vertical grid lines at round times and at the end of the faults. Adds labels if `textY` is given. */
export function timeGrid(
  scale: TimeScale,
  { phases }: HistoryAnalysis,
  height: number,
  textY?: number,
): string {
  const lengthS = scale.seconds(scale.endNs);
  const every = niceMarksS.find((step) => lengthS / step <= marksMax) ?? lengthS;
  const marks: string[] = [];
  const mark = (x: number, text: string, kind: string): void => {
    const at = x.toFixed(1);
    marks.push(`<line class="${kind}" x1="${at}" x2="${at}" y1="0" y2="${height}"/>`);
    if (textY !== undefined)
      marks.push(`<text x="${at}" y="${textY}" text-anchor="middle">${escapeXml(text)}</text>`);
  };
  for (let at = 0; at < lengthS; at += every) {
    const x = scale.x(scale.startNs + at * 1e9);
    // A label at the right edge would be clipped.
    if (x < width - 20) mark(x, `${at} s`, 'grid');
  }
  const healedAt = phases.get('heal');
  if (healedAt !== undefined) {
    const x = scale.x(healedAt).toFixed(1);
    marks.push(`<line class="healed" x1="${x}" x2="${x}" y1="0" y2="${height}"/>`);
  }
  return marks.join('');
}
