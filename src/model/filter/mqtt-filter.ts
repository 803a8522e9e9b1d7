import { keysOf } from '../message/record-fields.ts';
import { nameProblem, plainFilterProblem } from '../mqtt/names.ts';
import { filterLimits } from './limits.ts';
import type { MessageFilter } from './message-filter.ts';
import { FilterSyntaxError } from './syntax-error.ts';
import { FilterTrie } from '../mqtt/filter-trie.ts';
import { workUnits, type Meter } from './meter.ts';

/** Matches the messages whose first key is an MQTT topic name that matches at least one of the topic filters. */
export class MqttFilter implements MessageFilter {
  readonly filters: readonly string[];
  readonly #trie = new FilterTrie<{ readonly filter: string }>();
  /** Only a `+` makes a search of the trie branch. */
  readonly #branches: number;

  /** @param expression one topic filter per line @throws FilterSyntaxError */
  constructor(expression: string) {
    if (expression.length > filterLimits.chars)
      throw new FilterSyntaxError(`more than ${filterLimits.chars} characters`, filterLimits.chars);
    this.filters = expression.split('\n');
    let at = 0;
    for (const filter of this.filters) {
      const problem = plainFilterProblem(filter);
      if (problem !== undefined) throw new FilterSyntaxError(problem, at);
      at += filter.length + 1;
    }
    for (const filter of new Set(this.filters)) this.#trie.add({ filter });
    this.#branches = expression.split('+').length;
  }

  /** The tag says nothing about the name, because a producer can combine any tag with any key. */
  mayMatch(): boolean {
    return true;
  }

  readonly estimate = (): number => workUnits.message + this.#branches * workUnits.topicLevel;

  matches(record: Buffer, meter?: Meter): boolean {
    const [name = ''] = keysOf(record, 0);
    return this.matchesName(name, meter) && nameProblem(name) === undefined;
  }

  matchesName(name: string, meter?: Meter): boolean {
    const found: { readonly filter: string }[] = [];
    const visited = this.#trie.match(name, found);
    if (meter !== undefined) meter.spent += workUnits.message + visited * workUnits.topicLevel;
    return found.length > 0;
  }
}
