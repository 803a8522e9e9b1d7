import { z } from 'zod';
import { flag, key } from './key.ts';

const time = z.iso
  .datetime({ offset: true, error: 'expected a time such as 2027-03-01T09:00:00Z' })
  .transform((text) => Date.parse(text));

/** The keys that decide how a broker's disk relates to an existing broker group. */
export const lineageKeys = {
  'raft.join': key(flag, {
    type: 'true|false',
    scope: 'broker',
    about:
      'If the data directory is empty, always wait to be added by `flotilla cluster add` or `replace`. By default, the broker waits if a peer, a NameServer or the archive knows its broker group, and otherwise bootstraps the group.',
    fallback: 'false',
  }),
  'raft.bootstrapUntil': key(time.optional(), {
    type: 'time',
    scope: 'broker',
    about:
      'Until this time, such as 2027-03-01T09:00:00Z, a broker without data bootstraps a new, empty broker group even if a NameServer or the archive knows the old one. Has no effect with raft.join, or while a running peer has the old data.',
    show: (ms) => (ms === undefined ? '' : new Date(ms).toISOString()),
  }),
  rehearsal: key(flag, {
    type: 'true|false',
    scope: 'broker',
    about:
      "Run on a copy of a broker's disk without affecting its cluster. The broker ignores namesrv, archive.url and classic.address, and replicates only with other rehearsal brokers. Its data directory then always requires this key.",
    fallback: 'false',
  }),
};
