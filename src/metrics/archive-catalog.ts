/** The metrics of continuous backup and archived topics. */
export const archiveMetrics = {
  flotilla_archive_lag_seconds: {
    kind: 'gauge',
    help: 'Age of the oldest committed entry that is not archived yet. Only a leader with an archive reports it.',
  },
  flotilla_archive_topic_bytes: {
    kind: 'gauge',
    help: 'Estimated bytes of the retained messages that are in the archive. Only a leader with an archive reports it.',
  },
  flotilla_archive_problems: {
    kind: 'gauge',
    help: 'Current problems with the archive, which `flotilla cluster health` describes.',
  },
  flotilla_archive_uploaded_bytes_total: {
    kind: 'counter',
    help: 'Bytes of the log, queue files and bases that this broker has uploaded.',
  },
  flotilla_archive_evicted_bytes_total: {
    kind: 'counter',
    help: 'Bytes of archived queue files that this broker has deleted to free disk space.',
  },
  flotilla_archive_failures_total: {
    kind: 'counter',
    help: 'Failed attempts to upload to, clean up or check the archive.',
  },
} as const;
