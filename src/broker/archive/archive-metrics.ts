import type { Metrics } from '../../metrics/metrics.ts';
import type { Archiver } from './archiver.ts';

export function observeArchive(metrics: Metrics, archiver: Archiver): void {
  metrics.observe('flotilla_archive_lag_seconds', () => {
    const { status } = archiver;
    return status === undefined ? [] : status.lagMs / 1000;
  });
  metrics.observe('flotilla_archive_topic_bytes', () => archiver.status?.bytes ?? []);
  metrics.observe('flotilla_archive_problems', () => archiver.problems.length);
  metrics.observe('flotilla_archive_uploaded_bytes_total', () => archiver.counters.uploadedBytes);
  metrics.observe('flotilla_archive_evicted_bytes_total', () => archiver.evictedBytes);
  metrics.observe('flotilla_archive_failures_total', () => archiver.counters.failures);
}
