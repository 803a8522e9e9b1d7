import test from 'ava';
import { hasRelease } from './first-release.ts';
import { rollingUpgrade } from './rolling-upgrade.ts';

/** Release 0.3.0, which uses data format 6. */
const release = '0fa02600';

/** A shallow clone does not have the release. */
(hasRelease(release) ? test.serial : test.skip)(
  'a cluster of data format 6 is upgraded broker by broker under load from every protocol, and loses no message',
  async (t) => {
    await rollingUpgrade(t, {
      release,
      async before(client) {
        await t.throwsAsync(client.admin.createTopic({ name: 'early', retentionMs: Infinity }), {
          code: 'UNSUPPORTED',
        });
      },
      async after(client) {
        const ledger = { name: 'ledger', retentionMs: Infinity };
        t.like(await client.admin.createTopic(ledger, { timeoutMs: 60_000 }), ledger);
      },
    });
  },
);
