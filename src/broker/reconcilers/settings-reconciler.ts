import type { ClusterBackend } from '../../gateway/backend.ts';
import { catchesUp, hasLeader } from '../../gateway/forward/every-group.ts';
import { compareRecords } from '../../gateway/operations/settings-sync.ts';
import type { Placed } from '../../gateway/operations/operation.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';
import { unversioned } from '../../store/settings/version.ts';
import type { RecordResponse, RecordQuery } from '../../store/leader/settings-sync.ts';
import type { Leader } from '../../store/leader/leader.ts';
import { compareDevices } from '../../gateway/operations/devices.ts';
import { formatOf } from '../../gateway/view/formats.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { deviceBatches } from '../../model/devices.ts';
import type { DeviceComparison } from '../../store/leader/devices.ts';

interface SettingsReconcilerDeps {
  readonly clock: Clock;
  /** The name of the local broker group. */
  readonly group: string;
  readonly backend: Pick<ClusterBackend, 'view' | 'call'>;
  /** Returns true once a NameServer has reported the other broker groups, or if no NameServer is configured. */
  readonly knowsOthers: () => boolean;
}

const everyMs = 1000;
/** How often a new leader checks whether a NameServer has responded. It cannot sync settings until one has. */
const retryMs = 50;
const responseMs = 1000;
const never = new AbortController().signal;

/**
 * Keeps the cluster-wide settings (users, devices, consumer groups and the list of broker groups) in sync across all broker groups. Every
 * second, each leader fetches the changes that it lacks from the other leaders. A broker group that missed a change therefore
 * catches up, and a new broker group receives all settings.
 */
export class SettingsReconciler implements Disposable {
  readonly #deps: SettingsReconcilerDeps;
  #session: Leader | undefined;
  #timer: Scheduled | undefined;

  constructor(deps: SettingsReconcilerDeps) {
    this.#deps = deps;
  }

  /** Starts syncing when this broker becomes leader. The caller passes undefined to stop when the broker steps down. */
  lead(session: Leader | undefined): void {
    this.#timer?.[Symbol.dispose]();
    this.#session = session;
    if (session === undefined) return;
    if (!session.settingsSync.isOff) session.settingsSync.beginComparison();
    void this.#round(session);
  }

  [Symbol.dispose](): void {
    this.lead(undefined);
  }

  async #round(session: Leader): Promise<void> {
    const isOver = session.settingsSync.isOff || this.#deps.knowsOthers();
    if (isOver) await this.#catchUp(session);
    if (session !== this.#session) return;
    if (isOver) session.settingsSync.endComparison();
    this.#timer = this.#deps.clock.after(isOver ? everyMs : retryMs, () => void this.#round(session));
  }

  async #catchUp(session: Leader): Promise<void> {
    if (session.settingsSync.isOff) return;
    session.devices.deleteOrphans();
    const { group, backend } = this.#deps;
    const others = backend.view.groups.filter((other) => other.name !== group && catchesUp(other));
    const led = others.filter(hasLeader);
    const synced = await Promise.all(
      led.map(
        async (other) => (await this.#takeFrom(other.name, session)) && this.#takeDevices(other, session),
      ),
    );
    await Promise.all(others.map(({ name }) => noteGroup(name, session)));
    // Add this broker group to the cluster's list of broker groups only after a successful sync with another broker group. Being
    // listed then proves that this broker group has the shared settings. A cluster with one broker group needs no list entry.
    if (synced.includes(true) && session === this.#session)
      await new Promise<void>((resolve) => session.brokerGroups.announce(() => resolve()));
    if (!synced.includes(false) && session === this.#session)
      await new Promise<void>((resolve) => session.brokerGroups.keepOneOpen(() => resolve()));
  }

  /**
   * Fetches from another broker group the settings changes that this one lacks, and applies them. Returns false if a request
   * failed.
   */
  async #takeFrom(brokerGroup: string, session: Leader): Promise<boolean> {
    const { backend, clock } = this.#deps;
    for (let part: number | undefined = 0; part !== undefined && session === this.#session;) {
      const { sums, hasMqttRules, hasExtendedSettings } = session.settingsSync;
      const query: Placed<RecordQuery> = { brokerGroup, ...sums, part, hasMqttRules, hasExtendedSettings };
      const limits = { deadlineMs: clock.monotonicMs() + responseMs, signal: never };
      const outcome = await backend.call(compareRecords, query, limits);
      if (outcome.kind !== 'done') return false;
      await take(session, outcome.value);
      part = outcome.value.nextPart;
    }
    return true;
  }

  /** Like `#takeFrom`, for the devices. It applies them in batches, so that a large fleet does not delay other requests. */
  async #takeDevices(other: BrokerGroupInfo, session: Leader): Promise<boolean> {
    if (!session.settingsSync.hasDevices || formatOf(other) < dataFormats.devices) return true;
    const { backend, clock } = this.#deps;
    const { devices } = session;
    for (let part: number | undefined = 0; part !== undefined && session === this.#session;) {
      const query: Placed<DeviceComparison> = { brokerGroup: other.name, sums: devices.sums, part };
      const limits = { deadlineMs: clock.monotonicMs() + responseMs, signal: never };
      const outcome = await backend.call(compareDevices, query, limits);
      if (outcome.kind !== 'done') return false;
      for (const batch of deviceBatches(outcome.value.records)) {
        const isStored = await new Promise<boolean>((resolve) =>
          devices.change(batch, ({ kind }) => resolve(kind === 'done')),
        );
        if (!isStored) return false;
      }
      part = outcome.value.nextPart;
    }
    return true;
  }
}

/**
 * Adds another broker group to the cluster's list of broker groups, in case that broker group disappears before it adds itself.
 * The new entry has no version, so any explicit change overrides it.
 */
function noteGroup(name: string, { brokerGroups }: Leader): Promise<void> {
  const record = { name, deleted: false, mode: 'open', stamp: unversioned } as const;
  return new Promise((resolve) => brokerGroups.adopt(record, () => resolve()));
}

/**
 * Applies the settings changes fetched from another broker group. Resolves when each change has been applied or refused. A
 * refused change is fetched again in the next sync.
 */
async function take(
  { access, consumerGroups, brokerGroups }: Leader,
  changes: RecordResponse,
): Promise<void> {
  await Promise.all([
    ...changes.users.map((change) => new Promise<void>((resolve) => access.change(change, () => resolve()))),
    ...changes.groups.map(
      (change) => new Promise<void>((resolve) => consumerGroups.catchUp(change, () => resolve())),
    ),
    ...changes.brokerGroups.map(
      (record) => new Promise<void>((resolve) => brokerGroups.adopt(record, () => resolve())),
    ),
  ]);
}
