import { dataFormats } from '../../../model/data-formats.ts';
import {
  destinationFilter,
  isOmitted,
  selectorFilter,
  type Omitted,
} from '../../../model/filter/destination-filter.ts';
import type { FilterExpression } from '../../../model/filter/message-filter.ts';
import { compileSelector } from '../../../model/filter/selector.ts';
import { destinationHash } from '../../../model/message/jms-envelope.ts';
import { isTemporary } from '../address.ts';
import type { ClientContext } from '../context.ts';
import type { ConsumerOptions } from '../contracts.ts';
import type { StoredMessage } from '../stored/decode.ts';
import type { MeteredTest } from '../../../model/filter/meter.ts';
import type { Eventually, FilterShare } from '../../../model/filter/filter-scheduler.ts';

/** Tests a message. The result is a promise if the selector must wait for its turn. */
export type Selects = (message: StoredMessage) => Eventually<boolean>;

/** Determines which of a topic's messages a consumer receives, from its selector, its kind of destination and `noLocal` (S66). */
export class Selection {
  /** '' selects all messages. */
  readonly selector: string;
  /**
   * The filter for the leader, after which the front must still apply `omits`. Without a selector it matches everything, because
   * the leader then delivers whole packs without reading their messages.
   */
  readonly filter: FilterExpression;
  /** Makes the leader skip the omitted messages too. A consumer switches to it when it receives the first such message. */
  readonly exactFilter: FilterExpression;
  readonly #omitted: Omitted;
  readonly #share: FilterShare;

  constructor(context: ClientContext, options: ConsumerOptions, topic: string) {
    const { destination, selector = '' } = options;
    const otherKind = destination.kind === 'queue' ? 'topic' : 'queue';
    const takesBoth = destination.isBare === true || isTemporary(destination);
    this.#omitted = {
      sentTo: takesBoth ? 0 : destinationHash(otherKind, topic),
      sender: omittedSender(context, options),
    };
    this.#share = context.filterScheduler.share({ user: context.caller.user, topic, group: '' });
    this.selector = selector.trim();
    const plain = selectorFilter(this.selector);
    this.exactFilter = context.store.hasFormat(topic, dataFormats.destinations)
      ? destinationFilter(this.#omitted, this.selector)
      : plain;
    this.filter = this.selector === '' ? plain : this.exactFilter;
  }

  omits({ envelope }: StoredMessage): boolean {
    return isOmitted(envelope, this.#omitted);
  }

  /** Returns the complete test, for a consumer whose messages the leader does not filter. */
  compile(): Selects {
    if (this.selector === '') return (message) => !this.omits(message);
    const selector = compileSelector(this.selector);
    const test: MeteredTest<StoredMessage> = {
      estimate: ({ bytes }) => selector.estimate(bytes),
      matches: ({ fields, envelope }, meter) => selector(fields.properties, envelope?.nonStrings, meter),
    };
    return (message) => !this.omits(message) && this.#share.matches(test, message);
  }
}

function omittedSender(
  { connectionId, clientHash }: ClientContext,
  { destination, noLocal, subscription }: ConsumerOptions,
): string {
  if (noLocal !== true || destination.kind === 'queue') return '';
  return subscription === undefined ? connectionId : clientHash;
}
