import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { Socket } from 'node:net';
import { assert, FlotillaError, toError } from '../errors/flotilla-error.ts';
import { adaptBacklog } from '../net/accept-backlog.ts';
import { joinAddress, splitAddress } from '../net/address.ts';
import { bindServer } from '../net/listener.ts';
import { runChecks, type Check, type CheckResult, type HealthChecks } from './health.ts';
import type { Metrics } from './metrics.ts';

/** Handles a request for a dashboard page. */
export type PageHandler = (request: IncomingMessage, response: ServerResponse) => void;

/** Receives each new connection before the HTTP server does, and detects whether it uses TLS. */
interface ConnectionFront {
  take(socket: Socket): void;
  close(): void;
}

interface AdminHttpOptions {
  readonly checks: HealthChecks;
  readonly metrics: Metrics;
  /** Returns the addresses that classic clients can use as NameServers. @default the path /rocketmq/nsaddr is not served */
  readonly nameServers?: () => readonly string[];
  /**
   * Called for each new connection. The callback closes the socket if the process is close to its open file limit.
   * @default accepts all connections
   */
  readonly admit?: (socket: Socket) => void;
  /** Creates the TLS layer, which passes each decrypted connection to `accept`. @default all connections are plaintext */
  readonly front?: ((accept: (socket: Socket) => void) => ConnectionFront) | undefined;
  /**
   * The maximum number of open connections. When a new connection exceeds the limit, the server closes the connection that has
   * been idle the longest. @default 64
   */
  readonly connectionsMax?: number;
  /**
   * How long a client may take to send a request's headers. The timeout also applies to a connection's first request. @default
   * 5000
   */
  readonly headersTimeoutMs?: number;
}

const CONNECTIONS_MAX = 64;
const HEADERS_TIMEOUT_MS = 5000;
/** How long an HTTP connection may be idle between requests. It exceeds the usual 15-second Prometheus scrape interval. */
const IDLE_TIMEOUT_MS = 20_000;
const BASE = 'http://localhost';
const TEXT = 'text/plain; charset=utf-8';
/** The body of a 404 response. Visitors also see this text while the dashboard is unavailable. */
const NOT_FOUND_BODY =
  'paths: /livez /readyz /startupz /metrics\nThe dashboard has not started yet, or it is disabled by the configuration key `dashboard`.\n';
const PROMETHEUS = 'text/plain; version=0.0.4; charset=utf-8';

interface AdminResponse {
  readonly status: number;
  readonly type: string;
  readonly body: string;
  readonly headers?: OutgoingHttpHeaders;
}

function verboseLine(result: CheckResult): string {
  return result.ok ? `[+] ${result.name} ok` : `[-] ${result.name} failed: ${result.reason ?? ''}`;
}

function probe(
  checks: readonly Check[],
  query: URLSearchParams,
  warnings: readonly string[] = [],
): AdminResponse {
  const result = runChecks(checks);
  const status = result.ok ? 200 : 503;
  if (query.get('format') === 'json') {
    const report = warnings.length === 0 ? result : { ...result, warnings };
    return { status, type: 'application/json', body: `${JSON.stringify(report)}\n` };
  }
  const lines = `${[...result.checks.map(verboseLine), ...warnings.map((text) => `[!] ${text}`)].join('\n')}\n`;
  if (query.has('verbose')) return { status, type: TEXT, body: lines };
  // Include the details, because tools show the response body when a probe fails.
  return { status, type: TEXT, body: result.ok ? 'ok\n' : `failed\n${lines}` };
}

/** Formats addresses as RocketMQ's HTTP address server does. An empty list is an error, so that clients keep their last list. */
function addressList(addresses: readonly string[]): AdminResponse {
  return addresses.length > 0
    ? { status: 200, type: TEXT, body: `${addresses.join(';')}\n` }
    : { status: 503, type: TEXT, body: 'no broker has registered yet\n' };
}

/** Returns the handler for a health probe path, /metrics or /rocketmq/nsaddr, or undefined for any other path. */
function resourceAt(
  { checks, metrics, nameServers }: AdminHttpOptions,
  target: string,
): (() => AdminResponse | Promise<AdminResponse>) | undefined {
  const { searchParams } = new URL(target, BASE);
  // The path is not normalized, because a proxy that publishes only the dashboard would let `/topics/..\metrics` through.
  switch (target.split('?', 1)[0]) {
    case '/livez':
      return () => probe(checks.live, searchParams);
    case '/readyz': {
      const routed = searchParams.has('routed') ? (checks.routed ?? []) : [];
      return () => probe([...checks.ready, ...routed], searchParams, checks.warnings?.());
    }
    case '/startupz':
      return () => probe(checks.startup, searchParams);
    case '/metrics':
      return async () => ({ status: 200, type: PROMETHEUS, body: await metrics.render() });
    case '/rocketmq/nsaddr':
      return nameServers && (() => addressList(nameServers()));
    default:
      return undefined;
  }
}

function responseTo(
  options: AdminHttpOptions,
  { method, url = '/' }: IncomingMessage,
): AdminResponse | Promise<AdminResponse> {
  if (!URL.canParse(url, BASE)) return { status: 400, type: TEXT, body: 'malformed path\n' };
  const read = resourceAt(options, url);
  if (read === undefined) return { status: 404, type: TEXT, body: NOT_FOUND_BODY };
  if (method !== 'GET' && method !== 'HEAD')
    return {
      status: 405,
      type: TEXT,
      body: 'method not allowed; use GET or HEAD\n',
      headers: { allow: 'GET, HEAD' },
    };
  return read();
}

/** Returns whether the request's path is neither a health probe nor /metrics, in which case it may be a dashboard page. */
function isPage(options: AdminHttpOptions, { url = '/' }: IncomingMessage): boolean {
  return URL.canParse(url, BASE) && resourceAt(options, url) === undefined;
}

async function respond(
  options: AdminHttpOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  let result: AdminResponse;
  try {
    result = await responseTo(options, request);
  } catch (error) {
    result = { status: 500, type: TEXT, body: `${toError(error).message}\n` };
  }
  request.resume();
  response.writeHead(result.status, {
    'content-type': result.type,
    'content-length': Buffer.byteLength(result.body),
    'cache-control': 'no-store',
    ...result.headers,
  });
  response.end(request.method === 'HEAD' ? '' : result.body);
}

async function listen(server: Server, address: string): Promise<void> {
  await bindServer(server, splitAddress(address)).catch((error: NodeJS.ErrnoException) => {
    const code = error.code === 'EADDRINUSE' ? 'PORT_IN_USE' : 'INTERNAL';
    throw new FlotillaError(code, `cannot listen on ${address}`, { cause: error });
  });
}

/** Limits a server's connections by closing the one that has been idle the longest, so that new connections are always accepted. */
function limitConnections(server: Server, connectionsMax: number): void {
  /** The open connections, ordered from least to most recently active. */
  const connections = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    connections.add(socket);
    socket.once('close', () => connections.delete(socket));
    const [silent] = connections;
    if (connections.size > connectionsMax) silent?.destroy();
  });
  server.on('request', ({ socket }: IncomingMessage) => {
    if (connections.delete(socket)) connections.add(socket);
  });
}

/** Routes the server's new connections through the TLS layer that `frontOf` creates, before they reach the HTTP parser. */
function putBefore(server: Server, frontOf: NonNullable<AdminHttpOptions['front']>): void {
  const [parse] = server.listeners('connection');
  assert(parse !== undefined, 'an HTTP server parses its connections');
  server.removeAllListeners('connection');
  const front = frontOf((socket) => void Reflect.apply(parse, server, [socket]));
  server.on('connection', (socket: Socket) => {
    if (!socket.destroyed) front.take(socket);
  });
  server.on('close', () => front.close());
}

/**
 * Serves a process's health probes and metrics over HTTP: /livez, /readyz, /startupz (with `?verbose` or `?format=json`) and
 * /metrics.
 */
export class AdminHttp implements AsyncDisposable {
  readonly #server: Server;
  #pages: PageHandler | undefined;

  private constructor(server: Server, options: AdminHttpOptions) {
    this.#server = server;
    server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      if (this.#pages !== undefined && isPage(options, request)) this.#pages(request, response);
      else void respond(options, request, response);
    });
  }

  /** Starts the server. Port 0 picks a free port. @throws FlotillaError PORT_IN_USE */
  static async listen(address: string, options: AdminHttpOptions): Promise<AdminHttp> {
    const { headersTimeoutMs = HEADERS_TIMEOUT_MS } = options;
    const limits = {
      headersTimeout: headersTimeoutMs,
      requestTimeout: headersTimeoutMs,
      connectionsCheckingInterval: headersTimeoutMs / 5,
      keepAliveTimeout: IDLE_TIMEOUT_MS,
    };
    const server = createServer(limits);
    if (options.front !== undefined) putBefore(server, options.front);
    if (options.admit !== undefined) server.prependListener('connection', options.admit);
    // Disconnect clients that do not read their response.
    server.timeout = IDLE_TIMEOUT_MS;
    limitConnections(server, options.connectionsMax ?? CONNECTIONS_MAX);
    adaptBacklog(server);
    await listen(server, address);
    return new AdminHttp(server, options);
  }

  /** Sets the handler for all paths other than the health probes and /metrics. Pass undefined to remove the handler. */
  servePages(handler: PageHandler | undefined): void {
    this.#pages = handler;
  }

  /** The address that the server listens on, as host:port. */
  get address(): string {
    const bound = this.#server.address();
    assert(bound !== null && typeof bound === 'object', 'it listens on TCP');
    return joinAddress({ host: bound.address, port: bound.port });
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
    this.#server.closeAllConnections();
    await closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
