import { brokerConfig, helmTest, podOf, refuses, render } from './objects.ts';

const allowFrom = [{ ipBlock: { cidr: '192.0.2.0/24' } }];
const remoteNamesrv = ['prod-namesrv-0.main.example.com:9876'];
const site = { name: 'dr', standby: true, domain: '{service}.dr.example.com', remoteNamesrv, allowFrom };
const standby = { cluster: 'prod', classicRoutes: 'pods', site };
const withSite = (changes: object): object => ({ ...standby, site: { ...site, ...changes } });
const jobs = { apply: { topics: { orders: {} } }, backup: { enabled: true, claimName: 'backup' } };
const peerTls = { certManager: { enabled: true, issuerRef: { name: 'shared' } } };
const loadBalancers = { enabled: true, annotations: { hostname: '{host}' } };

helmTest('a standby joins, registers at both sites and admits the other site', (t) => {
  const objects = render({ ...standby, ...jobs }, 'dr');
  t.like(brokerConfig(t, objects, 'dr-g0'), {
    clusterName: 'prod',
    site: 'dr',
    raft: { join: true },
    classic: { address: [] },
    namesrv: [
      'dr-namesrv-0.dr-namesrvs.flotilla.svc:9876',
      'dr-namesrv-1.dr-namesrvs.flotilla.svc:9876',
      ...remoteNamesrv,
    ],
    members: [
      {
        peerAddress: 'dr-g0-0.dr-brokers.dr.example.com:10912',
        clientAddress: 'dr-g0-0.dr-brokers.dr.example.com:10911',
      },
    ],
  });
  t.regex(JSON.stringify(objects.get('NetworkPolicy/dr-broker')), /"port":"peer".*"cidr":"192.0.2.0\/24"/);
  t.false(objects.has('Job/dr-apply'));
  t.like(objects.get('CronJob/dr-backup'), { spec: { suspend: true } });
});

helmTest('a new role or NameServer restarts no broker, but a new domain does', (t) => {
  const pod = (changes: object): unknown => podOf(render(withSite(changes)), 'StatefulSet/flotilla-g0');
  const before = pod({});
  t.deepEqual(pod({ standby: false, remoteNamesrv: ['other:9876'] }), before);
  t.notDeepEqual(pod({ domain: 'example.org' }), before);
});

helmTest('each pod can have a load balancer, whose name the certificate covers', (t) => {
  const objects = render({
    ...withSite({ domain: 'dr.example.com', loadBalancers }),
    security: { auth: { secretName: 'keys' }, peerTls },
  });
  const ports = { 'flotilla-g0-2': [10_911, 10_909, 10_912], 'flotilla-namesrv-1': [9876] };
  for (const [pod, numbers] of Object.entries(ports))
    t.like(objects.get(`Service/${pod}`), {
      metadata: { annotations: { hostname: `${pod}.dr.example.com` } },
      spec: {
        type: 'LoadBalancer',
        publishNotReadyAddresses: true,
        selector: { 'statefulset.kubernetes.io/pod-name': pod },
        ports: numbers.map((port) => ({ port })),
      },
    });
  t.regex(JSON.stringify(objects.get('Certificate/flotilla-peer-tls')), /"\*\.dr\.example\.com"/);
});

refuses([
  [withSite({ name: '' }), /requires site.name/],
  [withSite({ remoteNamesrv: [] }), /requires site.remoteNamesrv/],
  [withSite({ remoteNamesrv: ['flotilla-namesrv-0.example.com:9876'] }), /broker names must be unique/],
  [withSite({ allowFrom: [] }), /requires site.allowFrom/],
  [withSite({ allowFrom: ['192.0.2.0/24'] }), /allowFrom/],
  [withSite({ loadBalancers, domain: '' }), /requires site.domain/],
  [withSite({ loadBalancers }), /enable security.peerTls/],
  [{ ...withSite({ loadBalancers }), security: { peerTls } }, /set security.auth.secretName/],
  [{ ...standby, cluster: '' }, /requires cluster/],
  [{ ...standby, classicRoutes: 'service' }, /classicRoutes=pods/],
  [{ ...standby, restore: { enabled: true, claimName: 'backup', directory: 'old' } }, /cannot be combined/],
  [{ ...standby, security: { tls: { certManager: { enabled: true } } } }, /would not trust/],
]);
