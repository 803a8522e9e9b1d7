import { hostname } from 'node:os';
import type { DashboardAccess, Setting } from '../config/types.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import type { AdminHttp } from '../metrics/admin-http.ts';
import { ClusterEvents, type ViewSource } from '../model/cluster-events.ts';
import { splitAddress } from '../net/address.ts';
import type { ClusterView } from '../model/cluster.ts';
import { systemClock } from '../runtime/clock.ts';
import type { Dashboard, DashboardDeps } from './dashboard.ts';
import type { OwnProcess } from './visit.ts';

type ServedDashboard = Omit<DashboardDeps, 'events' | 'hosts' | 'mayChange'> &
  ViewSource & {
    readonly access: DashboardAccess;
    /** Addresses at which this process is reachable. */
    readonly hosts: readonly string[];
  };

/**
 * Serves the dashboard on the admin port. The dashboard's code is loaded on the first visit. Until then, the process only records
 * cluster events, such as elections, which the dashboard shows if no broker responds.
 */
export function serveDashboard(
  http: AdminHttp | undefined,
  stack: ResourceStack,
  { access, hosts, ...deps }: ServedDashboard,
): void {
  if (http === undefined || access === 'off') return;
  const names = new Set([hostname(), ...hosts.map((address) => splitAddress(address).host)]);
  if (deps.publicUrl !== undefined) names.add(new URL(deps.publicUrl).hostname);
  const events = stack.use(new ClusterEvents({ ...deps, now: () => deps.clock.wallMs() }));
  const all = {
    ...deps,
    events,
    hosts: new Set([...names].map((name) => name.toLowerCase())),
    mayChange: access === 'change',
  };
  let dashboard: Promise<Dashboard> | undefined;
  stack.defer(async () => {
    http.servePages(undefined);
    await (await dashboard)?.[Symbol.asyncDispose]();
  });
  http.servePages((request, response) => {
    dashboard ??= import('./dashboard.ts').then((loaded) => new loaded.Dashboard(all));
    dashboard.then((pages) => pages.handle(request, response)).catch(() => response.destroy());
  });
}

/** The parts of a broker or NameServer from which its dashboard is built. */
interface Server extends Pick<OwnProcess, 'name' | 'checks' | 'logLines' | 'issuers'> {
  /** Returns the current configuration. */
  readonly config: () => {
    readonly dashboard?: DashboardAccess | undefined;
    readonly dashboardUrl?: string | undefined;
    readonly settings?: readonly Setting[] | undefined;
  };
  readonly metrics: { readonly render: OwnProcess['metrics'] };
  readonly cluster: { readonly view: ClusterView; readonly onChange: ViewSource['onViewChange'] };
  /** The address at which the server can call its own client port. */
  readonly clientAddress: string;
  readonly hosts: readonly string[];
  readonly visitors: Pick<DashboardDeps, 'dialer' | 'identify' | 'subjects'>;
  readonly gateway: { readonly refuseLogin: DashboardDeps['onFailedLogin'] };
}

/** Serves the dashboard of a broker or NameServer. */
export function serveDashboardOf(http: AdminHttp | undefined, stack: ResourceStack, server: Server): void {
  const { name, checks, logLines, config, metrics, cluster, clientAddress, hosts, visitors, gateway } =
    server;
  serveDashboard(http, stack, {
    ...visitors,
    access: config().dashboard ?? 'off',
    publicUrl: config().dashboardUrl,
    process: {
      name,
      checks,
      settings: () => config().settings ?? [],
      metrics: () => metrics.render(),
      logLines,
      issuers: server.issuers,
    },
    clock: systemClock,
    view: () => cluster.view,
    onViewChange: (listener) => cluster.onChange(listener),
    // The server's own port comes first, because a broker that has just hung still counts as live.
    addresses: () => [
      clientAddress,
      ...livePorts(cluster.view).filter((address) => address !== clientAddress),
    ],
    onFailedLogin: (...login) => gateway.refuseLogin(...login),
    hosts,
  });
}

/** Returns the client addresses of the live brokers. */
function livePorts({ groups }: ClusterView): readonly string[] {
  const brokers = groups.flatMap((group) => group.brokers).filter(({ live }) => live);
  return brokers.map(({ clientAddress }) => clientAddress);
}
