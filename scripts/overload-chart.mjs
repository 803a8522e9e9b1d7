// Draws the overload chart of docs/performance.md, with one panel per load.
import { chart, colors, margin, readResults, text } from './chart-parts.mjs';

const loads = [
  ['sdk', 'SDK sends, limited disks'],
  ['grpc', 'gRPC sends, limited disks'],
  ['classic', 'Classic sends, limited disks'],
  ['mqtt', 'MQTT publishes, limited disks'],
  ['amqp', 'AMQP sends, limited disks'],
  ['stomp', 'STOMP sends, limited disks'],
  ['classic-cpu', 'Classic sends, limited CPU'],
  ['grpc-cpu', 'gRPC sends, limited CPU'],
  ['connect', 'Connects, limited CPU'],
  ['connect-costly', 'The same with costly hashes'],
];

const panel = { columns: 3, top: 80, width: 264, height: 272, plotLeft: 40, plotTop: 14, plotHeight: 100 };
const factorTicks = [0, 1, 2, 3, 4, 5];
const goalPercent = 80;
const lineHeight = 15;

const xOf = (factor) => Math.round(panel.plotLeft + 40 * factor);
const yOf = (percent) => Math.round(panel.plotTop + panel.plotHeight * (1 - percent / 100));

/** JSON stores a figure that could not be measured as null. */
function rounded(value, digits = 0) {
  return value?.toLocaleString('en-US', { maximumFractionDigits: digits }) ?? 'n/a';
}

function axes() {
  return [
    ...[0, goalPercent, 100].flatMap((percent) => [
      `<path d="M${xOf(0)} ${yOf(percent)}H${xOf(factorTicks.at(-1))}" ` +
        `${percent === goalPercent ? `stroke="${colors.text}" stroke-dasharray="2 3"` : `stroke="${colors.grid}"`}/>`,
      text(xOf(0) - 4, yOf(percent) + 4, `${percent} %`, 'text-anchor="end"'),
    ]),
    ...factorTicks.map((factor) => text(xOf(factor), yOf(0) + 14, `${factor}×`, 'text-anchor="middle"')),
  ];
}

function curve(steps, color) {
  const points = steps.map(({ numbers }) => [xOf(numbers['offered factor']), yOf(numbers['of peak %'])]);
  return [
    `<polyline points="${points.join(' ')}" fill="none" stroke="${color}" stroke-width="2"/>`,
    ...points.map(([x, y]) => `<circle cx="${x}" cy="${y}" r="3" fill="${color}"/>`),
  ];
}

function figures(numbers, missed) {
  const lines = [
    `Goodput: ${rounded(numbers['of peak %'])} % of ${rounded(numbers['peak/s'])} per second`,
    `Quiet topic: ${rounded(numbers['quiet failed'])} failed, p99 ${rounded(numbers['quiet p99 ms'])} ms`,
    `Elections: ${rounded(numbers.elections)}`,
    `Memory: ${rounded(numbers['budget used MiB'])} MiB used, ${rounded(numbers['resident MiB'])} MiB resident`,
    `Back to normal: ${missed.includes('recovery') ? '≥ ' : ''}${rounded(numbers['recovery s'], 1)} s`,
  ];
  const verdict =
    missed.length === 0 ? ['All goals are met'] : `Missed: ${missed.join(', ')}`.match(/.{1,38}(?:,|$)/gu);
  const y = (line) => yOf(0) + 34 + line * lineHeight;
  return [
    ...lines.map((line, at) => text(0, y(at), line)),
    ...verdict.map((line, at) => text(0, y(lines.length + at), line.trim(), 'font-weight="bold"')),
  ];
}

function measurements(name, results) {
  const { numbers, targets } = results.get(name) ?? {};
  const steps = [...results.values()].filter((step) => new RegExp(`^${name}-[\\d.]+x$`, 'u').test(step.name));
  if (steps.length === 0) return [text(xOf(2.5), yOf(40), 'Not measured', 'text-anchor="middle"')];
  const missed = targets.filter(({ met }) => !met).map(({ id }) => id);
  return [...curve(steps, missed.length === 0 ? colors.good : colors.bad), ...figures(numbers, missed)];
}

export function overloadChart(results = readResults()) {
  const { columns, top, width, height } = panel;
  const panels = loads.flatMap(([key, label], at) => [
    `<g transform="translate(${margin + (at % columns) * width} ${top + Math.floor(at / columns) * height})" font-size="12">`,
    text(0, 0, label, 'font-size="13" font-weight="bold"'),
    ...axes(),
    ...measurements(`overload-${key}`, results),
    '</g>',
  ]);
  const frame = {
    width: 2 * margin + columns * width,
    height: top + Math.ceil(loads.length / columns) * height,
    title: 'Requests that succeed in time, as a share of the peak rate',
    subtitle:
      'The horizontal axis is the offered load as a multiple of the capacity. The dotted line is the goal at five times.',
  };
  return chart(frame, panels);
}
