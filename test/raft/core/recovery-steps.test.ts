import test from 'ava';
import { stepsToOne } from '../../../src/raft/core/membership/recovery.ts';
import type { Member } from '../../../src/raft/core/types.ts';

const member = (id: string, role: Member['role']): Member => ({ id, role, diskId: id, address: undefined });

test('a recovery removes the learners before the survivor becomes the only voter', (t) => {
  const self = member('a', 'voter');
  const members = [self, member('b', 'voter'), member('c', 'learner')];
  t.deepEqual(
    stepsToOne({ version: 1, members }, self, 1).map((step) => step.members.map(({ id }) => id).join('')),
    ['ab', 'a'],
  );
});
