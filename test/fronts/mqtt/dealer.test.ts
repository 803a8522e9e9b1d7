import test from 'ava';
import { Dealer } from '../../../src/fronts/mqtt/shared/dealer.ts';
import { stored } from './wire/memory-link.ts';

test('a shared subscription repeats a QoS 1 message after a lost lease, but not a QoS 0 message', (t) => {
  const acknowledged: string[] = [];
  const offered: number[] = [];
  const dealer = new Dealer(
    {
      settle: ({ handle }, settlement) =>
        settlement === 'accepted' ? void acknowledged.push(handle) : t.fail(),
    },
    () => undefined,
  );
  dealer.ready({ hasRoom: true, offer: ({ offset }) => offered.push(offset) > 0 });
  dealer.add([
    { message: stored({ offset: 0, qos: 0 }), handle: 'repeated at QoS 0', index: 0, attempt: 2 },
    { message: stored({ offset: 1, qos: 1 }), handle: 'repeated at QoS 1', index: 0, attempt: 2 },
    { message: stored({ offset: 2, qos: 0 }), handle: 'new at QoS 0', index: 0, attempt: 1 },
  ]);
  t.deepEqual(offered, [1, 2]);
  t.deepEqual(acknowledged, ['repeated at QoS 0']);
});
