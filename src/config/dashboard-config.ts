import { z } from 'zod';
import { isLoopback } from '../net/address.ts';
import { key } from './key.ts';
import type { DashboardAccess } from './types.ts';

const dashboardModes = ['auto', 'off', 'read', 'change'] as const;

/**
 * The schema of `dashboardUrl`. The URL's path is the dashboard's base path, and must not start with the name of a dashboard
 * page, such as /topics. Some reverse proxies strip the base path and others do not, so a request for /topics would be ambiguous.
 */
const publicUrl = z
  .string()
  .regex(/^https?:\/\/[^/?#@]+(\/[\w.~-]+)*\/?$/, 'expected a URL such as https://ops.example.com/flotilla')
  .refine((text) => URL.canParse(text), 'the host or port is invalid')
  .refine(
    (text) => !/^\w+:\/\/[^/]+\/(assets|cluster|groups|login|logout|messages|node|topics)(\/|$)/.test(text),
    'the path conflicts with a dashboard page; choose a different path',
  );

export const dashboardKeys = {
  dashboard: key(z.enum(dashboardModes), {
    type: 'auto|off|read|change',
    about:
      'Dashboard access on the admin port: disabled (off), read-only (read) or read-write (change). With auth.enabled, users must log in and their permissions apply. auto means change if auth.enabled is set or adminListen is a loopback address, and off otherwise (docs/security.md).',
    fallback: 'auto',
  }),
  dashboardUrl: key(publicUrl.optional(), {
    type: 'URL',
    scope: 'broker',
    about:
      'URL at which a reverse proxy publishes the dashboard, including any base path. Default: no base path.',
  }),
};

interface DashboardValues {
  readonly dashboard: (typeof dashboardModes)[number];
  readonly adminListen: string | undefined;
  readonly 'auth.enabled': boolean;
}

/**
 * Determines the dashboard's access mode. `auto` enables the dashboard if users must log in, or if the admin port accepts
 * connections only from this machine.
 */
export function readDashboard(values: DashboardValues): DashboardAccess {
  const { dashboard, adminListen } = values;
  if (adminListen === undefined) return 'off';
  if (dashboard !== 'auto') return dashboard;
  return values['auth.enabled'] || isLoopback(adminListen) ? 'change' : 'off';
}
