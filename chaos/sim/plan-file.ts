import { readFileSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { rareChoices } from '../../src/marks/buggify.ts';
import { faultKinds } from './fault-kinds.ts';
import { defaultForgottenAcks, workloadNames, type SimPlan, type WorkloadName } from './plan.ts';

const number = z.number();
const faults = z.array(
  z.object({
    atMs: number,
    kind: z.enum(faultKinds),
    target: z.union([z.literal('leader'), z.int()]),
    amount: number,
  }),
);
const periods = z.array(z.object({ atMs: number, forMs: number }));
const archive = z.object({
  intervalMs: z.int(),
  restoreWindowMs: z.int(),
  maxLocalBytes: z.array(z.int()).default([0]),
  store: z.object({ delayUs: z.int(), failure: number, lostResponse: number, late: number, lateMs: z.int() }),
  clockOffsetMs: z.int(),
  outages: periods,
  vanishings: periods.default([]),
  consumerPauses: periods,
  drill: z.boolean(),
});
const planFile = z.object({
  /** A human-readable note on what the plan once violated, and why. */
  note: z.string(),
  seed: z.int(),
  options: z.object({
    nodes: z.int(),
    producers: z.int(),
    consumers: z.int(),
    forgottenAcks: number.default(defaultForgottenAcks),
    queues: z.int(),
    batchMax: z.int(),
    bodyBytes: z.int(),
    pauseMs: number,
    segmentBytes: z.int(),
    cacheBytes: z.int(),
    checkpointMs: z.int(),
    retention: z.object({ maxAgeMs: number, maxBytes: z.int(), minSegments: z.int() }),
    electionTimeoutMs: z.int(),
    heartbeatIntervalMs: z.int(),
    readMode: z.enum(['readIndex', 'lease']),
    syncUs: z.int(),
    network: z.object({
      delayUs: z.int(),
      jitterDoublings: z.int(),
      loss: number,
      duplicate: number,
      zombieMs: z.int(),
      corrupt: number,
      fifo: z.boolean(),
    }),
    drift: z.array(number),
    loadMs: z.int(),
    rareChoices: z.array(z.enum(rareChoices)).default([]),
    preferredLeader: z.int().nullable().default(null),
    forwarding: z.boolean(),
    upgradeAtMs: z.int().optional(),
    blockedPerQueue: z.int().optional(),
  }),
  faults,
  further: z.array(z.object({ nodes: z.int(), faults })).optional(),
  workloads: z.array(z.enum(workloadNames)).optional(),
  readers: z.boolean().optional(),
  accounting: z.boolean().optional(),
  recovery: z.boolean().optional(),
  failover: z.boolean().optional(),
  slowDisks: z.object({ syncMs: number, fast: z.int(), crash: z.boolean() }).optional(),
  archive: archive.optional(),
});

/** The flags with which plans of 0.5.0 select workloads. */
const workloadFlags: Readonly<Record<string, readonly WorkloadName[]>> = {
  sessions: ['message-groups', 'transfers', 'mqtt-sessions'],
  redrives: ['redrives'],
  crashingWorkers: ['crashing-workers'],
  mixedFilters: ['mixed-filters'],
};

/** Reads a plan that was written by `writePlan`. */
export function readPlan(path: string): SimPlan & { readonly note: string } {
  const fields = z.record(z.string(), z.unknown()).parse(JSON.parse(readFileSync(path, 'utf8')));
  const flagged = Object.entries(workloadFlags).flatMap(([flag, names]) =>
    fields[flag] === true ? names : [],
  );
  return planFile.parse(flagged.length === 0 ? fields : { workloads: flagged, ...fields });
}

export function writePlan(path: string, plan: SimPlan, note: string): void {
  writeFileSync(path, `${JSON.stringify({ note, ...plan }, null, 2)}\n`);
}
