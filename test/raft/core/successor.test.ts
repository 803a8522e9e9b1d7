import test from 'ava';
import { toIndex, toTerm } from '../../../src/raft/core/types.ts';
import { responseTo, granted, oldWorld } from './drive.ts';
import { abc, learner } from './group.ts';
import { append, voteReq, voteResp } from './messages.ts';
import { boundGroup } from './world.ts';

test('R0 a disk that replaced a known one can lead and get votes, but its own votes and acks do not count', (t) => {
  const world = oldWorld({ config: boundGroup(['a', 'b', 'c']), forged: true });
  const a = world.node('a');
  const successor = { fromDiskId: 'disk-new' };
  const configIndex = toIndex(0);
  const vote = { ...voteReq('b>a', 1), ...successor };
  t.is(responseTo(a, vote), undefined);
  a.step({ kind: 'diskSucceeded', peer: 'b', diskId: 'disk-new', configIndex: toIndex(1) });
  t.is(responseTo(a, vote), undefined, 'the report referred to another configuration');
  a.step({ kind: 'diskSucceeded', peer: 'b', diskId: 'disk-new', configIndex });
  granted(t, responseTo(a, vote), true);
  t.is(responseTo(a, { ...vote, fromDiskId: 'disk-third' }), undefined);
  a.step({
    kind: 'message',
    message: { ...append('b>a', 1, { prev: [0, 0], terms: [1, 1] }), ...successor },
  });
  t.is(a.status.leader, 'b');
  t.is(a.status.last, toIndex(2));
  world.isolate('a');
  world.run(3000);
  t.is(a.status.role, 'preCandidate');
  a.step({
    kind: 'message',
    message: { ...voteResp('b>a', a.status.term + 1, { granted: true, pre: true }), ...successor },
  });
  t.is(a.status.role, 'preCandidate');
  const config = { version: 2, members: [...abc, learner('d')] };
  const known = {
    ...append('c>a', 2, { prev: [2, 1], terms: [2] }),
    configs: [{ index: toIndex(3), config }],
  };
  t.is(responseTo(a, known)?.kind, 'appendResp');
  t.is(a.status.config.version, 2);
  t.is(
    responseTo(a, { ...vote, term: toTerm(3) }),
    undefined,
    'the next configuration is evaluated independently',
  );
});
