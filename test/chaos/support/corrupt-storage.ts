import type { HistoryEvent } from '../../../chaos/history/events.ts';
import type { EventDraft } from '../../../chaos/history/recorder.ts';
import { TopicAccount } from '../../../chaos/history/topic-account.ts';
import type { Corruptor } from './corrupt.ts';

function adding(id: string, name: string, ...drafts: readonly Omit<EventDraft, 'p' | 'ph'>[]): Corruptor {
  return {
    id,
    name,
    corrupt(events) {
      for (const draft of drafts)
        events.push({ i: events.length, t: events.at(-1)?.t ?? 0, p: 'harness', ph: 'info', ...draft });
      return true;
    },
  };
}

export const corruptorsOfStorage: readonly Corruptor[] = [
  adding(
    'C41',
    'only another reader receives a value',
    { f: 'backlog-send', g: 'absent', v: ['a'] },
    { f: 'backlog-read', g: 'other', v: ['a'] },
  ),
  adding('C42', 'a restore fails', {
    f: 'restore',
    restore: { startedAt: 2, at: 1, windowStart: 0, queues: [], progress: [] },
    err: 'DATA_CORRUPT',
  }),
  adding('C43', 'the archive has a hole below its head', {
    f: 'safe-point',
    safePoint: { copy: 'archive', source: 'head', position: 2, covered: 1 },
  }),
  adding('C45', "a drill changes production's head", {
    f: 'drill',
    drill: { objects: 1, changes: [{ key: 'head', change: 'changed' }] },
  }),
  adding('C46', 'an expired token receives a message', {
    f: 'token-delivery',
    token: { validUntilMs: 0, startedMs: 1001 },
  }),
  adding('C47', 'a consumed topic is refused', { f: 'large-send', kind: 'consumed', err: 'DISK_FULL: full' }),
  adding('C48', 'a disk stays above its limit', { f: 'disk-usage', node: 'n1', r: { bytes: 2, limit: 1 } }),
  adding('C56', 'a bystander loses a message', { f: 'tenant-send', g: 'tenant-sdk', v: ['a'] }),
  adding('C57', 'health passes beside a stale standby', {
    f: 'health',
    r: { problems: ['the standby is stale'] },
  }),
  adding('C66', 'a team exceeds its quota', { f: 'quota-usage', g: 'team-', r: { used: 2, limit: 1 } }),
  adding('C67', 'a service stays down after a burst', { f: 'service-call', kind: 'after', err: 'timed out' }),
  {
    id: 'C60',
    name: 'an acknowledged message vanishes before its first consumer starts',
    corrupt(events) {
      const write = (draft: EventDraft): HistoryEvent => {
        const event = { i: events.length, t: events.at(-1)?.t ?? 0, ...draft };
        events.push(event);
        return event;
      };
      const account = new TopicAccount({ write }, 'signups');
      account.sending(['a']).acknowledged();
      account.catchingUp('welcome', 'group').finished();
      return true;
    },
  },
];
