import { readClassic } from './classic-config.ts';
import { namesrvKeys } from './keys.ts';
import { resolve, settingsOf, type Sources } from './resolve.ts';
import { securityWarnings } from './security-warnings.ts';
import { readDashboard } from './dashboard-config.ts';
import { readSecurity } from './security-config.ts';
import type { NamesrvConfig, ProcessSettings } from './types.ts';

/** Resolves and validates a NameServer's configuration. @throws FlotillaError CONFIG_INVALID */
export function resolveNamesrvConfig(sources: Sources): NamesrvConfig & ProcessSettings {
  const resolved = resolve(namesrvKeys, sources);
  const { values } = resolved;
  for (const warning of securityWarnings(values)) sources.onWarning?.(warning);
  return {
    clusterName: values.cluster,
    listen: values.listen,
    adminListen: values.adminListen,
    internalAddresses: values.internalAddresses,
    dashboard: readDashboard(values),
    dashboardUrl: values.dashboardUrl,
    settings: settingsOf(namesrvKeys, resolved),
    security: readSecurity(values),
    classic: readClassic(values),
    maxDelayMs: values['messages.maxDelay'],
    memoryBudgetBytes: values['memory.budgetBytes'],
    logLevel: values['log.level'],
    stopTimeoutMs: values.stopTimeout,
  };
}
