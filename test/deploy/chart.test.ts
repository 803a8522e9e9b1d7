import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { parse } from 'yaml';
import { z } from 'zod';
import { sections } from '../../src/dashboard/sections.ts';
import { renderText, root } from './helm.ts';
import { brokerConfig, helmTest, objectsIn, refuses, render } from './objects.ts';

const read = (path: string): string => readFileSync(join(root, 'deploy', path), 'utf8');
const certManager = { certManager: { enabled: true } };
const security = { auth: { secretName: 'keys' }, tls: certManager, peerTls: certManager };

helmTest('the plain manifests match the chart', (t) => {
  const { status, stderr } = spawnSync(process.execPath, [
    join(root, 'scripts/gen-manifests.mjs'),
    '--check',
  ]);
  t.is(status, 0, stderr.toString());
});

helmTest('the backup CronJob passes --keep only if it is set', (t) => {
  const backup = { enabled: true, claimName: 'backup' };
  t.notRegex(renderText({ backup }), /--keep/);
  for (const keep of [5, 'all'])
    t.true(renderText({ backup: { ...backup, keep } }).includes(`"--keep","${keep}"`));
});

test('the plain manifests keep the fields that Kubernetes cannot change in an installed StatefulSet', (t) => {
  const objects = objectsIn(`${read('kubernetes/brokers.yaml')}---\n${read('kubernetes/namesrv.yaml')}`);
  const fixed = z.object({
    serviceName: z.string(),
    podManagementPolicy: z.string(),
    selector: z.unknown(),
    volumeClaimTemplates: z.unknown().default([]),
  });
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '50Gi' } } };
  for (const name of ['broker', 'namesrv'])
    t.deepEqual(fixed.parse(objects.get(`StatefulSet/${name}`)?.['spec']), {
      serviceName: `${name}s`,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: { 'app.kubernetes.io/name': name } },
      volumeClaimTemplates: name === 'broker' ? [{ metadata: { name: 'data' }, spec }] : [],
    });
  t.like(parse(read('kubernetes/broker.yaml')), { cluster: 'kubernetes', group: 'g0' });
});

helmTest('the Ingress publishes every page of the dashboard, and nothing else', (t) => {
  const objects = render({ security, ingress: { enabled: true, host: 'mq.example.com' } });
  const paths = JSON.stringify(objects.get('Ingress/flotilla-dashboard')).matchAll(
    /"path":"(.*?)","pathType":"(\w+)"/g,
  );
  t.deepEqual(
    Array.from(paths, ([, path, type]) => `${type} ${path}`),
    ['Exact /', ...['assets', 'login', 'logout', ...sections.keys()].map((name) => `Prefix /${name}`)],
  );
});

helmTest('one value adds a broker group, and changes no existing object', (t) => {
  const before = render({ security });
  const after = render({ security, brokerGroups: { g1: { size: 5 } } });
  for (const [name, object] of before) t.deepEqual(after.get(name), object);
  t.deepEqual([...after.keys()].filter((name) => !before.has(name)).sort(), [
    'ConfigMap/flotilla-g1',
    'PodDisruptionBudget/flotilla-g1',
    'Service/flotilla-g1-client',
    'StatefulSet/flotilla-g1',
  ]);
  t.like(after.get('StatefulSet/flotilla-g1'), { spec: { replicas: 5 } });
});

helmTest(
  'a configuration change restarts the brokers, but a change of size, join or NameServers does not',
  (t) => {
    const pod = (g0: object, namesrv = {}): unknown =>
      z
        .object({ spec: z.object({ template: z.unknown() }) })
        .parse(render({ brokerGroups: { g0 }, namesrv }).get('StatefulSet/flotilla-g0'));
    t.deepEqual(pod({ join: true, size: 5 }, { replicas: 3 }), pod({}));
    t.notDeepEqual(pod({ config: { log: { level: 'debug' } } }), pod({}));
  },
);

helmTest('Prometheus receives the alert rules and the job name that they select', (t) => {
  const objects = render({ monitoring: { serviceMonitor: { enabled: true }, grafana: { enabled: true } } });
  t.deepEqual(objects.get('PrometheusRule/flotilla')?.['spec'], parse(read('prometheus/alerts.yml')));
  t.like(objects.get('ServiceMonitor/flotilla'), {
    spec: { endpoints: [{ port: 'admin', relabelings: [{ targetLabel: 'job', replacement: 'flotilla' }] }] },
  });
  t.like(objects.get('ConfigMap/flotilla-grafana'), {
    data: { 'flotilla-raft.json': read('grafana/raft.json') },
  });
});

helmTest('each external address has a Service and is covered by the certificate', (t) => {
  const objects = render({
    security,
    brokerGroups: { g1: {} },
    broker: { classic: { address: '{group}.example.com:9000' } },
    external: { enabled: true, hosts: ['mq.example.com', '192.0.2.1'] },
  });
  t.like(objects.get('Service/flotilla-external'), {
    spec: { ports: [{ port: 10_911, targetPort: 10_911 }] },
  });
  t.like(objects.get('Service/flotilla-g1-classic'), {
    spec: {
      selector: { 'flotilla/broker-group': 'g1' },
      ports: [{ port: 9000 }, { port: 8998, targetPort: 10_909 }],
    },
  });
  t.regex(
    JSON.stringify(objects.get('ConfigMap/flotilla-g0')),
    /g0=g0.example.com:9000.*g1=g1.example.com:9000/,
  );
  t.notRegex(JSON.stringify(objects.get('ConfigMap/flotilla-namesrv')), /example.com/);
  const { spec } = z
    .object({ spec: z.object({ dnsNames: z.array(z.string()), ipAddresses: z.array(z.string()) }) })
    .parse(objects.get('Certificate/flotilla-tls'));
  t.deepEqual(spec.ipAddresses, ['127.0.0.1', '192.0.2.1']);
  for (const name of ['mq.example.com', 'g1.example.com', 'localhost', 'flotilla.flotilla.svc'])
    t.true(spec.dnsNames.includes(name), name);
});

helmTest('a broker accepts the configuration that the chart renders', (t) => {
  const config = {
    commitLog: {
      cacheBytes: '1GB',
      retention: { maxBytes: '150Gi', maxAge: '1w', minSegments: '3' },
      disk: { softLimit: '85%' },
    },
    transactions: { maxAge: '1h30m' },
    consumerGroups: { idleExpiry: 'never' },
    limits: { retained: 2_000_000 },
    sends: { avoid: '1s=2s, 3s=1m' },
    log: { level: 'INFO' },
    dashboardUrl: '',
  };
  const objects = render({
    external: { enabled: true, allowUnauthenticated: true },
    brokerGroups: { g1: {} },
    broker: { config, classic: { address: '{group}.example.com:9000' } },
  });
  t.like(brokerConfig(t, objects), {
    classic: { address: ['g0=g0.example.com:9000', 'g1=g1.example.com:9000'], vipPort: true },
  });
});

helmTest('the chart names each setting whose value has the wrong syntax', (t) => {
  const config = {
    commitLog: {
      cacheBytes: '1Gig',
      retention: { maxBytes: 150, maxAge: '1y', minSegments: 0 },
      disk: { softLimit: '0.9' },
    },
    consumerGroups: { idleExpiry: 'soon' },
    sends: { avoid: 'slow' },
    log: { level: 'verbose' },
    dashboardUrl: 'example.com',
    internalAddresses: ['example.com'],
  };
  const { message } = t.throws(() => renderText({ brokerGroups: { g1: { config } } }));
  for (const [, key = ''] of JSON.stringify(config).matchAll(/"(\w+)":/g)) t.true(message.includes(key), key);
});

helmTest('classic routes list a Service, which a broker leaves before it stops', (t) => {
  const objects = render({});
  for (const name of ['g0', 'namesrv']) {
    t.regex(
      JSON.stringify(objects.get(`ConfigMap/flotilla-${name}`)),
      /address: flotilla-\{group\}-client.flotilla.svc:10911/,
    );
    t.regex(
      JSON.stringify(objects.get(`StatefulSet/flotilla-${name}`)),
      /"preStop":\{"sleep":\{"seconds":5\}/,
    );
  }
  t.like(objects.get('Service/flotilla-g0-client')?.['spec'], {
    selector: { 'flotilla/broker-group': 'g0' },
    publishNotReadyAddresses: undefined,
    ports: [{ name: 'tcp-client', port: 10_911 }, { port: 10_909 }],
  });
  t.notRegex(JSON.stringify([...objects]), /"grpc/);
  const off = { preStopSeconds: 0 };
  t.notRegex(
    renderText({ classicRoutes: 'pods', brokerGroups: { g0: off }, namesrv: off }),
    /\{group\}|preStop:/,
  );
});

helmTest('the extension points reach every object and pod', (t) => {
  const values = z.looseObject({}).parse(parse(read('../test/deploy/machine/values/extensions.yaml')));
  const restore = { enabled: true, claimName: 'backup', directory: 'old' };
  const objects = new Map([
    ...render({ ...values, restore, brokerGroups: { g0: { join: true } } }),
    ...render({
      ...values,
      security,
      external: { enabled: true },
      monitoring: { serviceMonitor: { enabled: true } },
    }),
  ]);
  for (const name of [
    'ServiceAccount/mq',
    'ConfigMap/mq-text',
    'ConfigMap/mq-mapping',
    'Job/mq-apply',
    'Job/mq-g0-restore',
  ])
    t.true(objects.has(name), name);
  const inEveryPod = [
    '"serviceAccountName":"mq"',
    '@sha256:',
    '"TZ"',
    '"envFrom"',
    '"emptyDir"',
    '"/scratch"',
    '"prepare"',
    '"nodeAffinity"',
  ];
  for (const [name, object] of objects) {
    const text = JSON.stringify(object);
    t.regex(name, /\/(data-)?mq\b/);
    t.like(object.metadata, { labels: { team: 'payments' } }, name);
    t.notRegex(text, /flotilla-(g0|namesrv|brokers)|"(selector|matchLabels)":\{[^}]*"team"/);
    if (/Job|Pod$|StatefulSet/.test(object.kind))
      for (const part of inEveryPod) t.true(text.includes(part), `${name} has ${part}`);
  }
  const brokers = JSON.stringify(objects.get('StatefulSet/mq-g0'));
  t.regex(brokers, /"topologyKey":"rack".*"topologyKey":"kubernetes.io\/hostname"/);
  t.regex(brokers, /FLOTILLA_NAME.*"sidecar"/);
});

helmTest('the restored volume has the annotations with which Helm and Argo CD keep it', (t) => {
  const restore = { enabled: true, claimName: 'backup', directory: 'old' };
  const claim = render({ restore, broker: { join: true } }).get('PersistentVolumeClaim/data-flotilla-g0-0');
  t.like(claim?.metadata['annotations'], {
    'helm.sh/resource-policy': 'keep',
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  });
});

helmTest('ipv6 applies to every port', (t) => {
  const objects = render({ ipv6: true, mqtt: { enabled: true } });
  t.false(JSON.stringify([...objects]).includes('0.0.0.0'));
  t.like(brokerConfig(t, objects), { listen: '[::]:10911', mqtt: { listen: '[::]:1883' } });
});

helmTest('the chart accepts the values that a parent chart passes', (t) => {
  t.notThrows(() => renderText({ enabled: true, global: { team: 'payments' } }));
});

helmTest('every load balancer has the configured class', (t) => {
  const balancer = { enabled: true, loadBalancerClass: 'example.com/internal' };
  const objects = render({
    security,
    external: balancer,
    broker: { classic: { address: 'g0.example.com:9000' } },
    site: { name: 'main', domain: 'example.com', loadBalancers: balancer },
  });
  for (const name of ['external', 'g0-classic', 'g0-0', 'namesrv-0'])
    t.like(objects.get(`Service/flotilla-${name}`), { spec: { loadBalancerClass: 'example.com/internal' } });
});

test('the image installs its dependencies only from the lockfile', (t) => {
  t.notRegex(read('Dockerfile'), /npm install/);
});

refuses([
  [{ external: { type: 'NodePort', loadBalancerClass: 'internal' } }, /loadBalancerClass requires/],
  [{ image: {} }, /set image.repository/],
  [{ brokers: {} }, /brokers/],
  [{ broker: { size: 2 } }, /size/],
  [{ brokerGroups: { G_1: {} } }, /G_1/],
  [{ brokerGroups: { namesrv: {} } }, /namesrv/],
  [{ brokerGroups: { ['g'.repeat(50)]: {} } }, /longer than 52/],
  [{ broker: { storage: { size: '50GB' } } }, /storage.size/],
  [{ broker: { config: { commitLog: { retension: {} } } } }, /retension/],
  [{ broker: { config: { commitLog: { retention: { maxAge: 72 } } } } }, /maxAge/],
  [{ broker: { config: { dataDir: '/tmp' } } }, /dataDir/],
  [{ broker: { disruptionBudget: { maxUnavailable: 2 } } }, /remove the majority/],
  [{ external: { enabled: true } }, /allowUnauthenticated/],
  [{ ingress: { enabled: true, host: 'mq.example.com' } }, /only over TLS/],
  [{ broker: { classic: { address: 'mq.example.com:1' } } }, /requires external.enabled/],
  [{ security: { tls: { ...certManager, secretName: 'tls' } } }, /not both/],
  [{ image: { repository: 'flotilla', digest: 'latest' } }, /digest/],
  [{ serviceAccount: { annotations: { role: 'mq' } } }, /serviceAccount.create/],
  [{ apply: { prune: ['topics'], allowDataLoss: true } }, /would delete all topics/],
  [{ apply: { prune: ['topics'], topics: { orders: {} } } }, /allowDataLoss/],
  [{ apply: { topics: { orders: { qeues: 4 } } } }, /qeues/],
  [{ backup: { enabled: true } }, /backup.claimName/],
  [{ restore: { enabled: true, claimName: 'backup', directory: 'old' } }, /g0.join=true/],
]);

helmTest(
  'MQTT, AMQP and STOMP are off by default, and their values open the ports from the Service to the broker',
  (t) => {
    t.notRegex(renderText({}), /mqtt|amqp|stomp/);
    const objects = render({
      security,
      external: { enabled: true },
      mqtt: { enabled: true, external: { enabled: true, port: 8883 } },
      amqp: { enabled: true, external: { enabled: true, nodePort: 30_672 } },
      stomp: { enabled: true },
      broker: { config: { mqtt: { maxSessionExpiry: '24h' }, createTopicsOnUse: true } },
    });
    const has = (name: string, text: string): boolean =>
      JSON.stringify(objects.get(name)).replaceAll(/\\n */g, ' ').includes(text);
    for (const [protocol, port] of Object.entries({ mqtt: 1883, amqp: 5672, stomp: 61_613 })) {
      t.true(has('ConfigMap/flotilla-g0', `${protocol}: listen: 0.0.0.0:${port} `));
      t.true(has('StatefulSet/flotilla-g0', `{"name":"${protocol}","containerPort":${port}}`));
      t.true(has('NetworkPolicy/flotilla-broker', `{"port":"${protocol}"}`));
      t.true(has('Service/flotilla-ready-brokers', `{"name":"${protocol}","port":${port}}`));
    }
    t.true(has('ConfigMap/flotilla-g0', '1883 maxSessionExpiry: 24h'));
    t.true(has('ConfigMap/flotilla-g0', 'createTopicsOnUse: true'));
    t.true(has('Service/flotilla-external', '"port":8883,"targetPort":"mqtt"'));
    t.true(has('Service/flotilla-external', '"port":5672,"targetPort":"amqp","nodePort":30672'));
    t.false(has('Service/flotilla-external', 'stomp'));
  },
);

helmTest('the chart refuses an external protocol port that cannot work', (t) => {
  const exposed = { security, external: { enabled: true } };
  const on = (port: number): object => ({ enabled: true, external: { enabled: true, port } });
  t.throws(() => render({ ...exposed, stomp: { external: { enabled: true } } }), {
    message: /requires stomp.enabled/,
  });
  t.throws(() => render({ ...exposed, mqtt: on(10_911) }), { message: /must differ from external.port/ });
  t.throws(() => render({ ...exposed, amqp: on(443), stomp: on(443) }), {
    message: /from amqp.external.port/,
  });
});
