import { routedBrokers } from '../model/cluster.ts';
import { AdminHttp } from '../metrics/admin-http.ts';
import type { Check, HealthChecks } from '../metrics/health.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { observeProcess } from '../metrics/process-metrics.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import type { Security } from '../gateway/access/security.ts';
import { openFiles } from '../runtime/open-files.ts';
import { systemClock } from '../runtime/clock.ts';
import type { NameService } from './name-service.ts';
import type { Registry } from './registry.ts';
import { routesCheck } from './routes-check.ts';

function observeRegistry(metrics: Metrics, registry: Registry, service: NameService): void {
  metrics.observe('flotilla_namesrv_brokers', () => registry.brokers);
  metrics.observe('flotilla_namesrv_groups', () => registry.view.groups.length);
  metrics.observe(
    'flotilla_namesrv_groups_without_leader',
    () => registry.view.groups.filter(({ leader }) => leader === undefined).length,
  );
  metrics.observe('flotilla_namesrv_topics', () =>
    registry.view.groups.reduce((sum, { topics }) => sum + topics.size, 0),
  );
  metrics.observe('flotilla_namesrv_watchers', () => service.watchers);
}

/**
 * Serves the health probes and metrics over HTTP. A NameServer is ready as soon as it listens. Readiness must not depend on
 * brokers, because brokers wait for the NameServer. Only `/readyz?routed`, which selects NameServers for clients, waits for them.
 */
export async function serveAdmin(
  address: string,
  parts: {
    readonly registry: Registry;
    readonly service: NameService;
    readonly metrics: Metrics;
    readonly resources: ResourceStack;
    readonly front: Security['adminFront'];
    readonly isListening: () => boolean;
  },
): Promise<{ readonly http: AdminHttp; readonly checks: HealthChecks }> {
  const { registry, service, metrics, resources, front, isListening } = parts;
  resources.use(observeProcess(metrics, openFiles));
  observeRegistry(metrics, registry, service);
  const listening: Check = {
    name: 'listening',
    failure: () => (isListening() ? undefined : 'the process is starting'),
  };
  const serving: Check = {
    name: 'serving',
    failure: () => (service.closed ? 'the process is stopping' : listening.failure()),
  };
  const routed = [routesCheck(() => registry.view, systemClock)];
  const checks = { live: [], ready: [serving], routed, startup: [listening] };
  const http = resources.use(
    await AdminHttp.listen(address, {
      nameServers: () =>
        registry.view.groups.flatMap(routedBrokers).map(({ clientAddress }) => clientAddress),
      checks,
      metrics,
      front,
      admit: (socket) => openFiles.admit(socket, 'admin'),
      connectionsMax: openFiles.adminConnectionsMax,
    }),
  );
  return { http, checks };
}
