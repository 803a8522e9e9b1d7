import { MqttFilter } from '../../../model/filter/mqtt-filter.ts';
import type { SessionMessages } from '../../../model/sessions/requests.ts';
import type { ReadMessagesRequest } from '../../api.ts';
import type { SavedMessages } from '../../sessions/saved-messages.ts';
import { Meter } from '../../../model/filter/meter.ts';
import { defaultFilterTurnUnits } from '../../../model/filter/filter-scheduler.ts';

/** The most saved messages that one read examines. */
const scanMax = 8192;

/** Reads the saved messages from the request's offset up to the queue's first offset. The filter must be valid. */
export function readSaved(
  saved: SavedMessages,
  { topic, filter, maxBytes }: Pick<ReadMessagesRequest, 'topic' | 'filter' | 'maxBytes'>,
  { from, first }: { readonly from: number; readonly first: number },
): SessionMessages {
  const matcher = filter.kind === 'mqtt' ? new MqttFilter(filter.expression) : undefined;
  const records: Buffer[] = [];
  const meter = new Meter();
  let bytes = 0;
  for (const [at, offset] of saved.offsetsOf(topic, from, first).entries()) {
    if (at === scanMax || bytes > maxBytes || meter.spent >= defaultFilterTurnUnits)
      return { records, next: offset, first, isSaved: true };
    const record = saved.recordAt(topic, offset);
    if (record === undefined || matcher?.matches(record, meter) === false) continue;
    records.push(record);
    bytes += record.length;
  }
  return { records, next: first, first, isSaved: true };
}
