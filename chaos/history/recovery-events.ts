import { z } from 'zod';

/** The event types of restores and site failovers. Their times are in ns, on the same clock as an event's `t`. */
export const recoveryFunctions = ['safe-point', 'restore', 'drill', 'fork'] as const;

/** A report of how much of the log would survive a disaster. The event has an `err` if the command reported damage. */
const safePoint = z.object({
  copy: z.enum(['archive', 'standby']),
  /** The command or object that made the report. */
  source: z.string(),
  /** Everything that was acknowledged before this time is reported as copied. */
  until: z.number().optional(),
  /** The log position up to which the archive is reported as complete. */
  position: z.int().optional(),
  /** The position up to which the archive's objects really cover the log. */
  covered: z.int().optional(),
  /** The lag of the most complete standby, if the link between the sites had no fault. */
  lagMs: z.number().optional(),
});

/** A restore from the archive, and what the restored broker served. The event has an `err` if either step failed. */
const restore = z.object({
  startedAt: z.number(),
  /** The requested time. Absent for a restore to the end of the archive. */
  at: z.number().optional(),
  /** The oldest time that was still in the restore window when the restored broker had been read. */
  windowStart: z.number(),
  /** The position at which the restored log ends. */
  position: z.int().optional(),
  /** Each queue's first and next offset, and the messages that were read from it. */
  queues: z.array(
    z.object({ k: z.int(), floor: z.int(), end: z.int(), off: z.array(z.int()), v: z.array(z.string()) }),
  ),
  /** The next offset of each consumer group in each queue. */
  progress: z.array(z.object({ g: z.string(), k: z.int(), next: z.int() })),
});

/** What happened to the objects of other histories while a restored broker used the same archive. */
const drill = z.object({
  /** The number of objects that were compared. */
  objects: z.int(),
  changes: z.array(z.object({ key: z.string(), change: z.enum(['added', 'changed', 'deleted']) })),
});

/** A site failover, and the part of the old site's log that the new site lacks. */
const fork = z.object({
  /** When the failover began. Every earlier response is from the old site, and every later one is from the new site. */
  at: z.number(),
  /** The time from `at` until the new site had all its voters and acknowledged a send. */
  failoverMs: z.number(),
  /** The messages after the fork on the old site's disks, with their queue offsets. */
  lost: z.object({ v: z.array(z.string()), off: z.array(z.int()) }),
  /** The messages in the files that `broker rejoin --save` wrote. */
  saved: z.array(z.string()),
  /** The index of the first entry that the old site had committed, and that the new log has with other content. */
  divergedAt: z.int().optional(),
});

export const recoveryFields = {
  safePoint: safePoint.optional(),
  restore: restore.optional(),
  drill: drill.optional(),
  fork: fork.optional(),
};

export type SafePoint = z.infer<typeof safePoint>;
export type Restore = z.infer<typeof restore>;
export type Drill = z.infer<typeof drill>;
export type Fork = z.infer<typeof fork>;
