/** How large the log and the queue files of a replica may grow together. */
export interface DiskBudget {
  /** The size at which the volume reaches the soft limit. It is 0 if other data alone exceeds that limit. */
  readonly roomBytes: number;
  /** The size at which consumed messages are deleted regardless of their age. */
  readonly cleanupBytes: number;
}
