import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { createMessagingService } from '../../src/fronts/rocketmq5/messaging-service.ts';
import { loadService } from '../../src/proto/loader.ts';
import { z } from 'zod';
import { FakeBackend } from '../support/fake-backend.ts';
import { root } from './sources.ts';
import { Gateway } from '../../src/gateway/gateway.ts';

const readPage = (name: string): string => readFileSync(join(root, 'docs', name), 'utf8');

test('the page on compatibility lists the RPCs that are not served, and no others', (t) => {
  const service = createMessagingService(new Gateway({ backend: new FakeBackend([]) }));
  t.teardown(() => service.drain?.());
  const served = Object.keys(service.implementation);
  const all = Object.keys(
    loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService'),
  );
  const [, section = ''] =
    /^## RPCs that are not served$(.*?)^## /ms.exec(readPage('compatibility.md')) ?? [];
  t.deepEqual(
    [...section.matchAll(/^\| `(\w+)`/gm)].map(([, rpc = '']) => rpc).sort(),
    all.filter((rpc) => !served.includes(rpc)).sort(),
  );
});

test('the page on compatibility names the version of the official client that the tests run', (t) => {
  const manifest: unknown = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const { optionalDependencies } = z
    .object({ optionalDependencies: z.record(z.string(), z.string()) })
    .parse(manifest);
  const name = 'rocketmq-client-nodejs';
  t.regex(readPage('compatibility.md'), new RegExp(`\`${name}\` +\\| ${optionalDependencies[name]} `));
});
