// The Grafana dashboard for the archive and the standbys. Only leaders report its metrics.
import { at, lines, rate } from './board-panels.mjs';

const standby = '{{site}}: {{broker}}';
const half = { width: 12 };

export const recovery = {
  title: 'Archive and standbys',
  panels: [
    lines('Archive lag', 's', [[`flotilla_archive_lag_seconds${at}`]]),
    lines('Uploads', 'Bps', [[rate('flotilla_archive_uploaded_bytes_total')]]),
    lines('Evicted local copies', 'Bps', [[rate('flotilla_archive_evicted_bytes_total')]]),
    lines('Archive problems', 'none', [[`flotilla_archive_problems${at}`]]),
    lines('Failed archive operations', 'cps', [[rate('flotilla_archive_failures_total')]]),
    lines('Archived messages', 'bytes', [[`flotilla_archive_topic_bytes${at}`]]),
    lines('Standby lag (time)', 's', [[`flotilla_standby_lag_seconds${at}`, standby]], half),
    lines('Standby lag (bytes)', 'bytes', [[`flotilla_standby_lag_bytes${at}`, standby]], half),
  ],
};
