// The tables of docs/reference/limits.md. A section consists of parts, and each part pairs an object of constants with the
// descriptions of its keys, and optionally further cells. A key's name determines its unit.
import { limits as amqp } from '../../dist/src/fronts/amqp/limits.js';
import { destinationLimits } from '../../dist/src/fronts/destinations/limits.js';
import { limits as mqtt } from '../../dist/src/fronts/mqtt/wire/limits.js';
import { connectionLimits } from '../../dist/src/fronts/remoting/connection.js';
import { limits as stomp } from '../../dist/src/fronts/stomp/limits.js';
import { channelLimits } from '../../dist/src/fronts/transport/channel.js';
import { limits } from '../../dist/src/gateway/validate/limits.js';
import { commitLimits } from '../../dist/src/model/commit-limits.js';
import { sessionLimits } from '../../dist/src/model/sessions/session.js';
import { defaultLimits as store } from '../../dist/src/store/limits.js';
import { generalSections } from './general.mjs';
import { protocolSections } from './protocols.mjs';

const sections = [...generalSections, ...protocolSections];

/** The page must describe every key of these objects, except for the listed ones, which are internal or repeat another row. */
const exhaustive = [
  [limits, []],
  [connectionLimits, []],
  [sessionLimits, []],
  [commitLimits, []],
  [
    store,
    [
      'maxEntryBytes',
      'sweepSliceItems',
      'filterTurnUnits',
      'parkingThreshold',
      'delayPaging',
      'firstCheckMs',
      'checkIntervalMs',
      'avoid',
      'quotas',
      'maxOfflineMessages',
      'idleExpiryMs',
      'immediateRedeliveries',
      'reconnectGraceMs',
      'filterExpiryMs',
    ],
  ],
  [mqtt, [...Object.keys(channelLimits), 'unsentResponseBytes', 'readAheadBytes']],
  [amqp, ['transactionDeliveries', 'timeSliceMs', 'closeMs']],
  [stomp, ['paddingBytes', 'defaultPrefetch', 'readAheadBytes']],
  [destinationLimits, ['transactionsPerConnection']],
];

const units = [
  [/bytes/i, { MiB: 1 << 20, KiB: 1 << 10, bytes: 1 }],
  [/Ms$/, { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000, ms: 1 }],
  [/Chars/, { characters: 1 }],
];

/** Formats a constant in the largest unit that represents it exactly. */
function quantity(key, value) {
  if (!Number.isInteger(value)) throw new Error(`the limit ${key} does not exist: update scripts/limits`);
  const scale = units.find(([pattern]) => pattern.test(key))?.[1];
  if (scale === undefined) return value.toLocaleString('en-US');
  const [unit, size] = Object.entries(scale).find(([, one]) => value % one === 0);
  return `${(value / size).toLocaleString('en-US')} ${unit}`;
}

/** Returns each section's title, introduction and rows. Throws if a limit has no description. */
export function limitTables() {
  const allParts = sections.flatMap(({ parts }) => parts);
  for (const [values, omitted] of exhaustive)
    for (const key of Object.keys(values))
      if (!omitted.includes(key) && !allParts.some(([source, texts]) => source === values && key in texts))
        throw new Error(`the limit ${key} has no description: add one to scripts/limits`);
  return sections.map(({ title, note, header = ['limit', 'value'], parts }) => ({
    header,
    title,
    note,
    rows: parts.flatMap(([values, texts, cells = []]) =>
      Object.entries(texts).map(([key, text]) => [text, quantity(key, values[key]), ...cells]),
    ),
  }));
}
