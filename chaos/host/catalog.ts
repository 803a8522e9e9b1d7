import type { Family } from '../history/families.ts';

/** The host capabilities that faults require. proofs.ts tests each one by using it. */
export const needs = [
  'namespaces',
  'packet-rules',
  'bandwidth-limit',
  'packet-relay',
  'disk-images',
  'power-cut',
  'chosen-pages',
  'failed-file-system',
  'io-limit',
  'cpu-limit',
  'memory-limit',
  'process-limits',
  'failing-calls',
  'shifted-clock',
] as const;

export type Need = (typeof needs)[number];

const rules = ['namespaces', 'packet-rules'] as const;
const relay = ['namespaces', 'packet-relay'] as const;
const power = ['disk-images', 'power-cut'] as const;

const networkFaults = {
  isolate: rules,
  split: rules,
  'groups-apart': rules,
  bridge: rules,
  'majorities-ring': rules,
  lollipop: rules,
  'one-way': rules,
  'clients-see-one': rules,
  flapping: rules,
  loss: rules,
  'reset-storm': rules,
  'half-open': rules,
  bandwidth: ['namespaces', 'bandwidth-limit'],
  latency: relay,
  reordering: relay,
  stall: relay,
  corruption: relay,
  duplication: relay,
} as const;

const processFaults = {
  kill: [],
  pause: [],
  stop: [],
  'cpu-starvation': ['cpu-limit'],
  'memory-limit': ['memory-limit'],
  'open-files': ['process-limits'],
  'file-size': ['process-limits'],
  'clock-jump': ['shifted-clock'],
} as const;

const diskFaults = {
  'power-cut': power,
  'power-cut-all': power,
  'torn-pages': [...power, 'chosen-pages'],
  'io-errors': power,
  'disk-full': ['disk-images'],
  'read-only': ['disk-images', 'failed-file-system'],
  'slow-disk': ['disk-images', 'io-limit'],
  'sync-error': ['failing-calls'],
  'write-error': ['failing-calls'],
} as const;

/** Faults that modify the files of a stopped broker. */
const dataFaults = {
  'bit-rot': [],
  'lost-write': [],
  truncation: [],
  wipe: [],
  'stale-copy': [],
} as const;

/** The requirements of every fault, by name. docs/reference/faults.md describes how each is injected and measured. */
export const faultNeeds = {
  ...networkFaults,
  ...processFaults,
  ...diskFaults,
  ...dataFaults,
} as const satisfies Record<string, readonly Need[]>;

export type FaultName = keyof typeof faultNeeds;

/** The network faults that the TCP relays can also inject, without any of their requirements. */
export const tcpRelayFaults: readonly FaultName[] = [
  'isolate',
  'split',
  'groups-apart',
  'bridge',
  'majorities-ring',
  'lollipop',
  'one-way',
  'clients-see-one',
  'flapping',
  'reset-storm',
  'bandwidth',
  'latency',
  'stall',
];

export function familyOf(fault: string): Family {
  if (fault === 'clock-jump') return 'clock';
  if (fault in networkFaults || fault === 'late-requests') return 'network';
  if (fault in processFaults || fault === 'kill-worker' || fault === 'pause-worker') return 'process';
  if (fault in diskFaults) return 'disk';
  return fault in dataFaults ? 'data at rest' : 'other';
}
