import test from 'ava';
import type { Member } from '../../../src/raft/core/types.ts';
import { AddressBook, type CallingPeer } from '../../../src/raft/driver/transport/address-book.ts';

const voter = (id: string, address?: string, diskId: string | undefined = `disk-${id}`): Member => ({
  id,
  role: 'voter',
  diskId,
  address,
});
const caller = (address: string, diskId = 'disk-b', clientAddress?: string): CallingPeer => ({
  diskId,
  address,
  clientAddress,
});

/** The address book of broker a, whose file and log have different addresses for b. */
function addressBook(members: readonly Member[] = [voter('a'), voter('b', 'logged:1')]): AddressBook {
  const own = new AddressBook('a', new Map([['b', 'file:1']]));
  own.setMembers(members);
  return own;
}

test('a member is sought at its announced address, then those of file, NameServer, last link and log', (t) => {
  const a = addressBook();
  t.deepEqual(a.places('b'), ['file:1', 'logged:1']);
  t.true(a.reached('b', { diskId: 'disk-b', address: 'found:1' }));
  a.streamOpened('b', caller('told:1'));
  t.deepEqual(a.places('b'), ['told:1', 'file:1', 'found:1', 'logged:1']);
  a.streamClosed('b', caller('told:1'));
  a.setListed(new Map([['b', 'listed:1']]));
  t.deepEqual(a.places('b'), ['file:1', 'listed:1', 'found:1', 'logged:1']);
  t.deepEqual([...a.peers], ['b'], 'a node never dials itself');
});

test('a member that moves twice is sought at its latest address, even if its first call ends late', (t) => {
  const a = addressBook();
  a.streamOpened('b', caller('first:1'));
  a.streamOpened('b', caller('second:1'));
  a.streamClosed('b', caller('first:1'));
  t.is(a.places('b')[0], 'second:1');
});

test('R0 another disk under the name of a member does not change its address', (t) => {
  const a = addressBook();
  a.streamOpened('b', caller('stranger:1', 'disk-x', 'stranger:2'));
  t.false(a.reached('b', { diskId: 'disk-x', address: 'logged:1' }));
  t.deepEqual(a.places('b'), ['file:1', 'logged:1']);
  t.is(a.found('b'), undefined);
  t.is(a.clientAddressOf('b'), undefined);
});

test('R0 while a member has no bound disk, the address that a caller announces is tried last', (t) => {
  const a = addressBook([voter('a'), { ...voter('b', 'logged:1'), diskId: undefined }]);
  a.streamOpened('b', caller('told:1', 'any disk'));
  t.deepEqual(a.places('b'), ['file:1', 'logged:1', 'told:1']);
});

test('a newly added member is sought only at the address given in the command', (t) => {
  const a = addressBook([
    voter('a'),
    { ...voter('b', 'added:1', undefined), role: 'learner', diskId: undefined },
  ]);
  a.streamOpened('b', caller('old:1', 'old disk'));
  t.deepEqual(a.places('b'), ['added:1']);
});

test('the known addresses of a member are dropped when it is removed or its disk changes', (t) => {
  for (const members of [[voter('a')], [voter('a'), voter('b', 'logged:1', 'disk-new')]]) {
    const a = addressBook();
    a.reached('b', { diskId: 'disk-b', address: 'found:1' });
    t.deepEqual(a.setMembers(members), ['b']);
    t.is(a.found('b'), undefined);
  }
  const a = addressBook([voter('a'), { ...voter('b'), diskId: undefined }]);
  a.reached('b', { diskId: 'disk-b', address: 'found:1' });
  t.deepEqual(a.setMembers([voter('a'), voter('b', 'found:1')]), [], 'bound to the disk that was found');
});

test('a non-member gets responses for as long as it stays connected', (t) => {
  const a = addressBook([]);
  t.deepEqual([...a.peers], []);
  a.streamOpened('b', caller('told:1'));
  a.streamOpened('b', caller('told:1'));
  a.streamClosed('b', caller('told:1'));
  t.deepEqual([[...a.peers], a.places('b'), a.isMember('b')], [['b'], ['told:1'], false]);
  a.streamClosed('b', caller('told:1'));
  t.deepEqual([[...a.peers], a.places('b')], [[], []]);
});

test('the number of connected non-members is bounded', (t) => {
  const a = addressBook([]);
  for (let i = 0; i < 100; i++) a.streamOpened('b', caller('told:1', `disk-${i}`));
  for (let i = 0; i < 16; i++) a.streamClosed('b', caller('told:1', `disk-${i}`));
  t.deepEqual([...a.peers], []);
});

test('the client address of a member stays known while the member is down', (t) => {
  const a = addressBook();
  a.streamOpened('b', caller('told:1', 'disk-b', 'told:2'));
  a.streamClosed('b', caller('told:1', 'disk-b', 'told:2'));
  t.is(a.clientAddressOf('b'), 'told:2');
  a.streamOpened('b', caller('told:1', 'disk-b', 'moved:2'));
  t.is(a.clientAddressOf('b'), 'moved:2');
});
