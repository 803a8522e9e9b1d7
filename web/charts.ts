/*
 * Adds a cursor to the charts, which the pointer or the keyboard moves. All charts of a page share the cursor, so that their legends
 * show the values of the same moment.
 */

/** The time under the cursor, or undefined if the legends show the latest values. */
let cursorMs: number | undefined;

/** How many samples each key moves the cursor. */
const keySteps: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  PageDown: -30,
  PageUp: 30,
  Home: -Infinity,
  End: Infinity,
};

/** The times of a chart's samples. */
class TimeAxis {
  readonly stepMs: number;
  readonly lastIndex: number;
  readonly #firstMs: number;

  constructor({ dataset }: HTMLElement) {
    this.stepMs = Number(dataset['step']);
    this.lastIndex = Number(dataset['count']) - 1;
    this.#firstMs = Number(dataset['first']);
  }

  /** The index of the sample under the cursor. */
  get index(): number {
    return this.#clamped(((cursorMs ?? Infinity) - this.#firstMs) / this.stepMs);
  }

  timeOf(index: number): number {
    return this.#firstMs + this.#clamped(index) * this.stepMs;
  }

  #clamped(index: number): number {
    return Math.max(0, Math.min(this.lastIndex, Math.round(index)));
  }
}

/** Prepares the charts of a page or of an update: converts their time axes to local time, and shows the cursor. */
export function enhanceCharts(root: ParentNode): void {
  for (const tick of root.querySelectorAll<SVGElement>('.chart .time'))
    tick.textContent = new Date(Number(tick.dataset['at'])).toLocaleTimeString([], { timeStyle: 'short' });
  showCursor(root);
}

function showCursor(root: ParentNode): void {
  for (const chart of root.querySelectorAll<HTMLElement>('figure.chart')) {
    const axis = new TimeAxis(chart);
    const { index, lastIndex } = axis;
    const moment = describeMoment(chart, axis);
    const x = `${(100 * index) / lastIndex}%`;
    chart.classList.toggle('has-cursor', cursorMs !== undefined);
    setAttributes(chart.querySelector('.cursor'), { x1: x, x2: x });
    setAttributes(chart.querySelector('.plot'), {
      role: 'slider',
      tabindex: '0',
      'aria-valuemin': '0',
      'aria-valuemax': String(lastIndex),
      'aria-valuenow': String(index),
      'aria-valuetext': [moment, ...showValues(chart, index)].join(', '),
    });
    const readout = chart.querySelector('.readout');
    if (readout !== null) readout.textContent = `At ${moment}`;
  }
}

/** Returns the time under the cursor, followed by the events of that interval. */
function describeMoment(chart: HTMLElement, axis: TimeAxis): string {
  const atMs = axis.timeOf(axis.index);
  const events = [...chart.querySelectorAll<SVGElement>('.mark')]
    .filter(({ dataset }) => axis.timeOf(axis.index + (Number(dataset['at']) - atMs) / axis.stepMs) === atMs)
    .map((mark) => mark.querySelector('title')?.textContent);
  return [new Date(atMs).toLocaleTimeString(), ...events].join('; ');
}

/** Shows each line's value in the legend, and returns the values with their labels. */
function showValues(chart: HTMLElement, index: number): readonly string[] {
  return Array.from(chart.querySelectorAll<HTMLElement>('[data-values]'), (value) => {
    const text = value.dataset['values']?.split(' ')[index] ?? '';
    value.textContent = text === '' ? 'no data' : text;
    return `${value.previousElementSibling?.textContent} ${value.textContent}`;
  });
}

function setAttributes(element: Element | null, attributes: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(attributes)) element?.setAttribute(name, value);
}

function moveCursor(atMs: number | undefined): void {
  if (atMs === cursorMs) return;
  cursorMs = atMs;
  showCursor(document);
}

function plotOf(target: EventTarget | null): { readonly plot: Element; readonly axis: TimeAxis } | undefined {
  const plot = target instanceof Element ? target.closest('.plot') : null;
  const chart = plot?.closest('figure');
  return plot && chart ? { plot, axis: new TimeAxis(chart) } : undefined;
}

function followPointer({ target, clientX }: PointerEvent): void {
  const found = plotOf(target);
  if (found !== undefined) {
    const { left, width } = found.plot.getBoundingClientRect();
    moveCursor(found.axis.timeOf(((clientX - left) / width) * found.axis.lastIndex));
  }
  // A click or the keyboard focuses a chart, which keeps the cursor in place.
  else if (plotOf(document.activeElement) === undefined) moveCursor(undefined);
}

document.addEventListener('pointermove', followPointer);
document.addEventListener('pointerdown', followPointer);
document.addEventListener('keydown', (event) => {
  const axis = plotOf(event.target)?.axis;
  const steps = keySteps[event.key];
  if (axis === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.key === 'Escape') moveCursor(undefined);
  if (steps === undefined) return;
  event.preventDefault();
  moveCursor(axis.timeOf(axis.index + steps));
});
