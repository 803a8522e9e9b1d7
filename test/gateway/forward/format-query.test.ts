import test, { type ExecutionContext } from 'ava';
import { credentials } from '@grpc/grpc-js';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { formatQueryId, readEntries } from '../../../src/gateway/forward/frames.ts';
import { ForwardLink } from '../../../src/gateway/forward/link.ts';
import { defaultForwardLimits } from '../../../src/gateway/forward/service-deps.ts';
import type { Channel } from '../../../src/gateway/forward/streams.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { checkPack } from '../../../src/gateway/validate/check-pack.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { PackWriter } from '../../../src/model/message/pack/pack-writer.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import { FakeLeader } from './fake-leader.ts';
import { replyOfFirstRelease } from './first-release.ts';
import { FakeBroker } from './harness.ts';

/**
 * Forwards a pack over a stream whose response headers have no readable format, and returns the records that the leader received.
 * @param rewrite changes each frame from the leader
 */
async function forwardPack(t: ExecutionContext, rewrite = (frame: Buffer): Buffer => frame): Promise<Buffer> {
  const broker = await FakeBroker.start('a');
  const leader = new FakeLeader();
  broker.leader = leader;
  const real = systemPlatform(systemClock, credentials.createInsecure()).dial(broker.address);
  const channel: Channel = {
    open: (events) =>
      real.open({
        ...events,
        opened: () => events.opened(dataFormats.first),
        frame: (frame) => events.frame(rewrite(frame)),
      }),
    close: () => real.close(),
  };
  const link = new ForwardLink(channel, { group: 'g0', limits: defaultForwardLimits, clock: systemClock });
  t.teardown(() => {
    link.close();
    broker.kill();
  });
  const writer = new PackWriter({
    topic: 't',
    producer: Buffer.from('producer-one'),
    firstNumber: 0,
    bornMs: 1,
  });
  writer.append({ body: 'order' });
  const records = writer.finish();
  await new Promise((resolve) => {
    link.request(send, checkPack(records, 1), resolve);
  });
  return leader.sends[0]?.records ?? t.fail('the leader received nothing');
}

test('a pack stays a pack if corruption removed the data format from the response headers', async (t) => {
  t.true(isPack(await forwardPack(t)));
});

test('a leader that reports no data format in its reply either receives single messages', async (t) => {
  const asFirstRelease = (frame: Buffer): Buffer => {
    const ids: number[] = [];
    readEntries(frame, (_group, { id }) => void ids.push(id));
    return ids.includes(formatQueryId) ? replyOfFirstRelease() : frame;
  };
  t.false(isPack(await forwardPack(t, asFirstRelease)));
});
