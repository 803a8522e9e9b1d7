import { Agent as HttpAgent, type ClientRequest } from 'node:http';
import { Agent as HttpsAgent, type AgentOptions } from 'node:https';
import type { Socket } from 'node:net';
import { Agent, type AgentConnectOpts } from 'agent-base';
import { HttpProxyAgent } from 'http-proxy-agent';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { toError } from '../errors/flotilla-error.ts';
import { joinAddress } from './address.ts';
import { hostResolver } from './host-resolver.ts';
import { ProxyError, proxyFor, proxyVariable } from './outbound-proxy.ts';

type ProxiedRequest = Parameters<HttpProxyAgent<string>['connect']>[0];

const connectTimeoutMs = 10_000;
/** Web services change their addresses often and requests are rare, so a request waits longer for a fresh answer. */
const lookup = hostResolver.socketLookup(2000);

/**
 * Returns an agent that follows the proxy variables. It decides for each host, because an S3 client also calls STS.
 * @param options its TLS settings apply to the server, also through a tunnel, and never to the proxy
 * @param signal closes connections to the proxy, because aborting a request has no effect until its tunnel is open
 */
export function outboundAgent(protocol: string, options: AgentOptions, signal?: AbortSignal): HttpAgent {
  return proxyVariable(protocol) === undefined
    ? directAgent(protocol, options)
    : new ProxyAgent(protocol, options, signal);
}

function directAgent(protocol: string, options: AgentOptions): HttpAgent {
  return protocol === 'https:'
    ? new HttpsAgent({ ...options, lookup })
    : new HttpAgent({ ...options, lookup });
}

class ProxyAgent extends Agent {
  readonly #direct: HttpAgent;
  readonly #signals: readonly AbortSignal[];

  constructor(protocol: string, options: AgentOptions, signal: AbortSignal | undefined) {
    // The base class never resumes a queued request after `connect` has failed or delegated, so it must queue none.
    super({ ...options, maxSockets: Infinity });
    this.protocol = protocol;
    this.#direct = directAgent(protocol, options);
    this.#signals = signal === undefined ? [] : [signal];
  }

  /** The base class would guess from the stack trace. */
  override isSecureEndpoint(): boolean {
    return this.protocol === 'https:';
  }

  override async connect(request: ProxiedRequest, options: AgentConnectOpts): Promise<Socket | HttpAgent> {
    const target = joinAddress({ host: options.host ?? request.host, port: options.port });
    const proxy = proxyFor(new URL(`${this.protocol}//${target}`));
    if (proxy === undefined) return this.#direct;
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), connectTimeoutMs);
    const signal = AbortSignal.any([timeout.signal, ...this.#signals]);
    return (options.secureEndpoint ? tunnel : forward)(proxy, request, options, signal)
      .catch((thrown: unknown) => {
        const error = toError(thrown);
        const reason = signal.aborted
          ? 'it did not respond in time'
          : error.message || ('code' in error ? String(error.code) : error.name);
        throw new ProxyError(`the proxy ${proxy.origin} did not connect to ${target}: ${reason}`);
      })
      .finally(() => clearTimeout(timer));
  }
}

async function tunnel(
  proxy: URL,
  request: ClientRequest,
  options: AgentConnectOpts,
  signal: AbortSignal,
): Promise<Socket> {
  let status = 0;
  request.once('proxyConnect', ({ statusCode }: { statusCode: number }) => void (status = statusCode));
  const headers = { 'User-Agent': 'flotilla' };
  const agent = new HttpsProxyAgent<'http:'>(proxy, { signal, lookup, headers, noDelay: true });
  const socket = await agent.connect(request, options);
  if (status === 200) return socket;
  // The library would replay the refusal as if it were the server's response.
  socket.destroy();
  const advice = status === 407 ? 'check the credentials in HTTPS_PROXY' : 'check its rules, or use NO_PROXY';
  throw new Error(`it responded with HTTP ${status}; ${advice}`);
}

function forward(
  proxy: URL,
  request: ProxiedRequest,
  options: AgentConnectOpts,
  signal: AbortSignal,
): Promise<Socket> {
  // The library rewrites the request while it connects, so each request needs a new connection.
  request.shouldKeepAlive = false;
  return new HttpProxyAgent<'http:'>(proxy, { signal, lookup, noDelay: true }).connect(request, options);
}
