/** The metrics about what keeps messages on disk, and about messages that were deleted unread. */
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
} as const;
