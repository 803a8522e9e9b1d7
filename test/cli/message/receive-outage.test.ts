import test from 'ava';
import { ReceiveOutage } from '../../../src/cli/message/receive-outage.ts';

test('an outage is reported once, with its end', (t) => {
  const reports: string[] = [];
  const outage = new ReceiveOutage((text) => reports.push(text));
  outage.end();
  for (const reason of ['no leader', 'timeout']) outage.begin(reason);
  outage.end();
  outage.end();
  t.deepEqual(reports, ['cannot receive messages, retrying: no leader', 'receiving messages again']);
});
