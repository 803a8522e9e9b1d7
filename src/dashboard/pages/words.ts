import { count } from '../../model/figures.ts';
import { markup, type Content, type Markup } from './markup.ts';

/** Renders a UTC timestamp, which the page script converts to local time. */
export function moment(atMs: number): Markup {
  const iso = new Date(atMs).toISOString();
  return markup`<time datetime="${iso}">${iso.slice(0, 19).replace('T', ' ')} UTC</time>`;
}

/** Renders an undefined value as "unknown", never as zero. */
export function known<T>(value: T | undefined, show: (value: T) => Content): Content {
  return value === undefined ? markup`<span class="unknown">unknown</span>` : show(value);
}

/** Renders text, formatting anything in backticks as code. */
export function prose(text: string): Content {
  return text.split('`').map((part, at) => (at % 2 === 0 ? part : markup`<code>${part}</code>`));
}

/** Formats messages per second. Rates below 10 get one decimal, such as `0.4`. */
export function rate(perSecond: number): string {
  return perSecond > 0 && perSecond < 10 ? perSecond.toFixed(1) : count(perSecond);
}

/** Prefixes a sum with "≥" if `isLeast` is true, which marks the sum as a lower bound. */
export function atLeast(sum: Content, isLeast: boolean | undefined): Content {
  return isLeast === true ? markup`≥ ${sum}` : sum;
}

/**
 * Renders a warning about incomplete data, or nothing if `silent` is empty.
 * @param silent broker groups whose leader has not responded, possibly because it is busy
 */
export function missingPart(silent: readonly string[], what: string): Content {
  return silent.length > 0 && missing(silent, what);
}

/**
 * Renders a warning about incomplete data.
 * @param silent broker groups whose leader has not responded, or empty if the error did not name them
 */
export function missing(silent: readonly string[], what: string): Markup {
  const why =
    silent.length === 0 ? 'The request timed out' : `The leader of ${silent.join(', ')} has not responded`;
  return markup`<p class="fault">${why}, so ${what}. <span class="next">Next: run <code>flotilla cluster health</code> to find the cause.</span></p>`;
}

export function factList(facts: readonly (readonly [string, Content])[]): Markup {
  return markup`<dl class="facts">${facts.map(([term, fact]) => markup`<div><dt>${term}</dt><dd>${fact}</dd></div>`)}</dl>`;
}
