import type { Setting } from '../config/types.ts';
import type { HealthChecks } from '../metrics/health.ts';
import type { ClusterEvents } from '../model/cluster-events.ts';
import type { ClusterView } from '../model/cluster.ts';
import type { IssuerStatus } from '../model/diagnostics.ts';
import type { Download } from './download.ts';
import type { Page } from './pages/layout.ts';
import type { ClusterLink } from './read/cluster-link.ts';
import type { GroupMemory } from './read/memory.ts';

/** A user of the dashboard. */
export interface Visitor {
  /** The visitor's user name (access key), or undefined if authentication is disabled. */
  readonly user: string | undefined;
  readonly isAdministrator: boolean;
  /** Whether the dashboard is configured to allow changes. The cluster still checks the visitor's permissions for each change. */
  readonly mayChange: boolean;
}

/** Provides the local state of the broker or NameServer that serves the dashboard. */
export interface OwnProcess {
  /** The name under which the dashboard shows this process. */
  readonly name: string;
  readonly checks: HealthChecks;
  readonly settings: () => readonly Setting[];
  /** Renders the metrics in the Prometheus text format. */
  readonly metrics: () => string | Promise<string>;
  /** Returns the most recent log lines as JSON, oldest first. Undefined if the process does not retain them. */
  readonly logLines: (() => readonly string[]) | undefined;
  /** The state of a NameServer's token issuers. A broker omits it, because its status already contains that state. */
  readonly issuers?: (() => readonly IssuerStatus[]) | undefined;
}

/** One request for a dashboard page, together with the data sources that its handler may use. */
export interface Visit {
  /** The decoded segments of the URL path after the first segment. For `/topics/orders`, this is `['orders']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
  readonly visitor: Visitor;
  readonly view: ClusterView;
  readonly link: ClusterLink;
  readonly events: ClusterEvents;
  readonly memory: GroupMemory;
  readonly process: OwnProcess;
}

/** Handles the requests for all URL paths that share a first segment. */
export interface Section {
  /** Renders a page or a download. Returns undefined if the path does not exist. */
  show(visit: Visit): Promise<Page | Download | undefined>;
  /**
   * Whether a page is useless without every response, like the preview of a change. Any other page is rendered after a short wait,
   * with unknown values in place of the missing responses.
   */
  waitsForCluster?(page: Pick<Visit, 'path' | 'query'>): boolean;
  /** Handles a form post. Returns the path to redirect to, a page, a download, or undefined if the form does not exist. */
  change?(visit: Visit, form: URLSearchParams): Promise<string | Page | Download | undefined>;
}

/** Returns the trimmed value of a query parameter or form field, or '' if it is absent. */
export function textOf(fields: URLSearchParams, name: string): string {
  return fields.get(name)?.trim() ?? '';
}
