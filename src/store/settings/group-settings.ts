import { DecodeError, pick, type Reader, type Writer } from '../../bytes/bytes.ts';
import { readVersion, writeVersion, type RecordVersion } from './version.ts';
import { readPeriod, writePeriod } from '../codecs/periods.ts';
import { dataFormats } from '../../model/data-formats.ts';
import {
  changedSettings,
  consumeStarts,
  hasDeliveryLimits,
  needsLifecycleFormat,
  type GroupSettings,
  type RetryPolicy,
} from '../../model/groups.ts';

export type GroupChange = (
  | { readonly kind: 'set'; readonly group: string; readonly settings: GroupSettings }
  /** Removes the consumer group's settings and its progress on all topics. */
  | { readonly kind: 'delete'; readonly group: string }
  /**
   * Removes the consumer group's settings but keeps its progress. The leader uses this change to catch up on a deletion that its
   * broker group missed, if the consumer group may have been recreated since the deletion.
   */
  | { readonly kind: 'unset'; readonly group: string }
) & {
  /**
   * The change's version, which decides between concurrent changes. From data format 3 on, the leader sets the version when it
   * accepts the change. A change that is older than the stored settings has no effect.
   */
  readonly stamp?: RecordVersion;
};

/** Returns the first data format that can store the change. */
export function formatOfChange(change: GroupChange): number {
  if (change.kind !== 'set') return dataFormats.first;
  if (hasDeliveryLimits(change.settings)) return dataFormats.deliveryLimits;
  return needsLifecycleFormat(change.settings) ? dataFormats.groupLifecycle : dataFormats.first;
}

const settingsVersion = 1;
/** The encoding version of settings that include a dead-letter retention or an idle expiry. */
const periodsVersion = 2;
/** The encoding version of a paused consumer group's settings. The fields are those of `periodsVersion`. */
const pausedVersion = 3;
/** The encoding version of settings with a delivery limit. The pause and the limits precede the fields of `periodsVersion`. */
const limitsVersion = 4;
const policyKinds = ['list', 'exponential'] as const;

/**
 * Writes consumer group settings. The log, the stored state and requests between brokers all use this encoding
 * (docs/internals/file-formats.md, "Consumer groups").
 */
export function writeSettings(writer: Writer, settings: GroupSettings): void {
  const { maxAttempts, retry, consumeFrom } = settings;
  const version = versionOf(settings);
  writer.u8(version);
  if (version === limitsVersion) {
    const { paused = false, maxDeliveryRate = 0, maxInFlight = 0 } = settings;
    writer.u8(Number(paused)).varint(maxDeliveryRate).varint(maxInFlight);
  }
  if (version >= periodsVersion) {
    writePeriod(writer, settings.deadLetterRetentionMs);
    writePeriod(writer, settings.idleExpiryMs);
  }
  writer.varint(maxAttempts).u8(consumeStarts.indexOf(consumeFrom));
  writer.u8(policyKinds.indexOf(retry.kind));
  if (retry.kind === 'exponential') {
    writer
      .varint(retry.initialMs)
      .varint(retry.maxMs)
      .varint(Math.round(retry.multiplier * 100));
    return;
  }
  writer.varint(retry.delaysMs.length);
  for (const delay of retry.delaysMs) writer.varint(delay);
}

function versionOf(settings: GroupSettings): number {
  if (hasDeliveryLimits(settings)) return limitsVersion;
  if (settings.paused === true) return pausedVersion;
  return needsLifecycleFormat(settings) ? periodsVersion : settingsVersion;
}

export function readSettings(reader: Reader, version: number = reader.u8()): GroupSettings {
  if (version < settingsVersion || version > limitsVersion)
    throw new DecodeError(`unknown consumer group settings version ${version}`);
  const flow =
    version === limitsVersion
      ? { paused: reader.u8() === 1, maxDeliveryRate: reader.varint(), maxInFlight: reader.varint() }
      : { paused: version === pausedVersion };
  const periods =
    version >= periodsVersion
      ? { deadLetterRetentionMs: readPeriod(reader), idleExpiryMs: readPeriod(reader) }
      : {};
  const maxAttempts = reader.varint();
  const consumeFrom = pick(consumeStarts, reader.u8());
  return changedSettings({ maxAttempts, retry: readPolicy(reader), consumeFrom }, { ...periods, ...flow });
}

function readPolicy(reader: Reader): RetryPolicy {
  const kind = pick(policyKinds, reader.u8());
  if (kind === 'exponential')
    return { kind, initialMs: reader.varint(), maxMs: reader.varint(), multiplier: reader.varint() / 100 };
  const delaysMs: number[] = [];
  for (let count = reader.varint(); count > 0; count--) delaysMs.push(reader.varint());
  return { kind, delaysMs };
}

const changeKinds = ['set', 'delete', 'unset'] as const;

export function writeGroupChange(writer: Writer, change: GroupChange): void {
  writer.u8(changeKinds.indexOf(change.kind)).string(change.group);
  if (change.kind === 'set') writeSettings(writer, change.settings);
  if (change.stamp !== undefined) writeVersion(writer, change.stamp);
}

export function readGroupChange(reader: Reader): GroupChange {
  const kind = pick(changeKinds, reader.u8());
  const group = reader.string();
  const change = kind === 'set' ? { kind, group, settings: readSettings(reader) } : { kind, group };
  return reader.remaining === 0 ? change : { ...change, stamp: readVersion(reader) };
}
