/** The metrics of the memory budget (docs/reference/resources.md). */
export const memoryCatalog = {
  flotilla_memory_budget_bytes: { kind: 'gauge', help: 'Memory budget for the messages of all clients.' },
  flotilla_memory_used_bytes: {
    kind: 'gauge',
    help: 'Part of the memory budget that is in use or reserved.',
    labels: ['use'],
  },
  flotilla_memory_waits_total: {
    kind: 'counter',
    help: 'Times that a client had to wait for the memory budget.',
    labels: ['use'],
  },
  flotilla_memory_refusals_total: {
    kind: 'counter',
    help: 'Requests refused and clients disconnected because the memory budget was exhausted.',
    labels: ['use'],
  },
} as const;
