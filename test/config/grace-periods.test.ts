import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import { root } from '../tidy/sources.ts';

const { drainTimeoutMs, stopTimeoutMs } = resolveBrokerConfig({
  file: join(root, 'deploy/systemd/broker.yaml'),
  env: {},
});

for (const path of ['compose.yaml', 'systemd/flotilla-broker.service', 'helm/flotilla/values.yaml'])
  test(`the grace period in ${path} covers a broker's longest stop`, (t) => {
    const text = readFileSync(join(root, 'deploy', path), 'utf8');
    const grace = /(?:stop_grace_period: |TimeoutStopSec=|terminationGracePeriodSeconds: )(\d+)/.exec(
      text,
    )?.[1];
    const preStop = /preStopSeconds: (\d+)/.exec(text)?.[1] ?? 0;
    t.true((Number(grace) - Number(preStop)) * 1000 > drainTimeoutMs + stopTimeoutMs);
  });
