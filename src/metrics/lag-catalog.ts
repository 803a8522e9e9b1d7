/** The metrics about the progress of consumer groups and standbys, which only leaders report. */
export const lagMetrics = {
  flotilla_consumer_lag_messages: {
    kind: 'gauge',
    help: 'Messages that the consumer group has not acknowledged.',
    labels: ['topic', 'group'],
  },
  flotilla_consumer_lag_seconds: {
    kind: 'gauge',
    help: 'Age of the oldest message that the consumer group has not acknowledged, or 0 if there is none.',
    labels: ['topic', 'group'],
  },
  flotilla_consumer_paused: {
    kind: 'gauge',
    help: '1 for each paused consumer group. Groups beyond the series limit are counted as "(others)".',
    labels: ['group'],
  },
  flotilla_consumer_inflight_messages: {
    kind: 'gauge',
    help: 'Messages that consumers of the group have received but not yet acknowledged.',
    labels: ['topic', 'group'],
  },
  flotilla_standby_lag_seconds: {
    kind: 'gauge',
    help: 'Age of the oldest entry that a standby has not confirmed, or 0 if there is none. Reported by the leader.',
    labels: ['broker', 'site'],
  },
  flotilla_standby_lag_bytes: {
    kind: 'gauge',
    help: 'Size of the retained entries that a standby has not confirmed. Reported by the leader.',
    labels: ['broker', 'site'],
  },
} as const;
