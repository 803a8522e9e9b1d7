/** The metrics about quotas, about what keeps messages on disk, and about messages that were deleted unread. */
export const usageMetrics = {
  flotilla_disk_held_bytes: {
    kind: 'gauge',
    help: 'Estimated bytes of a topic that cleanup cannot delete, labelled with the largest holder. Only the leader reports it.',
    labels: ['topic', 'kind', 'holder'],
  },
  flotilla_disk_cleanup_bytes: {
    kind: 'gauge',
    help: 'Size of the log and queue files at the cleanup limit. Once this much is held, the largest topics may be refused.',
  },
  flotilla_disk_full_in_seconds: {
    kind: 'gauge',
    help: 'Estimated time until held bytes reach the cleanup limit. Only the leader reports it, and only while the space is shrinking.',
  },
  flotilla_disk_refused_topics: {
    kind: 'gauge',
    help: 'Topics whose sends are refused because they hold too much of the disk.',
  },
  flotilla_messages_discarded_total: {
    kind: 'counter',
    help: 'Messages deleted unread, counted once for each reader that missed them.',
    labels: ['reason'],
  },
  flotilla_dead_letters_expiring: {
    kind: 'gauge',
    help: 'Pending dead letters in the last tenth of their retention. Only the leader counts them.',
  },
  flotilla_quota_used_ratio: {
    kind: 'gauge',
    help: "Used fraction of a table's quota, for the broker group (empty user) and for the user that has the most. Only the leader reports it.",
    labels: ['table', 'user'],
  },
  flotilla_quota_refusals_total: {
    kind: 'counter',
    help: 'Requests that a `limits.*` setting refused since this broker became the leader.',
    labels: ['table'],
  },
} as const;
