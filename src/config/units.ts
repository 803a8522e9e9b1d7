export {
  bytesPattern,
  durationPattern,
  formatBytes,
  formatDuration,
  formatPeriod,
  parseBytes,
  parseDuration,
  parsePeriod,
} from '../model/unit-syntax.ts';
