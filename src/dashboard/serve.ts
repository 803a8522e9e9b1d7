import { hostname } from 'node:os';
import type { DashboardAccess } from '../config/types.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import type { AdminHttp } from '../metrics/admin-http.ts';
import { ClusterEvents, type ViewSource } from '../model/cluster-events.ts';
import { splitAddress } from '../net/address.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { Dashboard, DashboardDeps } from './dashboard.ts';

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

/** Returns the client addresses of the live brokers. */
export function livePorts({ groups }: ClusterView): readonly string[] {
  const brokers = groups.flatMap((group) => group.brokers).filter(({ live }) => live);
  return brokers.map(({ clientAddress }) => clientAddress);
}
