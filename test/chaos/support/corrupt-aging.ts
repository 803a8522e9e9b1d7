import type { EventDraft } from '../../../chaos/history/recorder.ts';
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

export const corruptorsOfAging: readonly Corruptor[] = [
  adding(
    'C41',
    'only another reader receives a value',
    { f: 'backlog-send', g: 'absent', v: ['a'] },
    { f: 'backlog-read', g: 'other', v: ['a'] },
  ),
  adding('C47', 'a consumed topic is refused', { f: 'large-send', kind: 'consumed', err: 'DISK_FULL: full' }),
  adding('C48', 'a disk stays above its limit', { f: 'disk-usage', node: 'n1', r: { bytes: 2, limit: 1 } }),
];
