/** The metrics about the progress of consumer groups, which only leaders report. */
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
} as const;
