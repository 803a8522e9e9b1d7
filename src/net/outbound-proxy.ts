import { FlotillaError } from '../errors/flotilla-error.ts';
import { isLoopback } from './address.ts';
import { isSubnet, subnetMatcher } from './subnets.ts';

type Environment = Readonly<Record<string, string | undefined>>;

// oxlint-disable-next-line node/no-process-env -- the standard proxy variables
const environment: Environment = process.env;

/** A proxy cannot reach this machine's credential metadata endpoints, or the services of its Kubernetes cluster. */
const alwaysDirect = [
  '169.254.0.0/16',
  'fe80::/10',
  'fd00:ec2::/32',
  'metadata.google.internal',
  'kubernetes.default',
  'svc',
  'cluster.local',
];

/** A failure to connect through a proxy. The message names the proxy, without its credentials. */
export class ProxyError extends Error {}

export const proxyAdvice = 'check the proxy, HTTPS_PROXY and NO_PROXY';

/** Returns the name of the variable that sets a proxy for the protocol, such as `https:`, if there is one. */
export function proxyVariable(protocol: string, env = environment): string | undefined {
  const name = protocol.replace(':', '_proxy');
  return [name, name.toUpperCase()].find((one) => Boolean(env[one]));
}

/**
 * Returns the HTTP proxy for a request, or undefined for a direct connection. Print only its `origin`, which has no password.
 * @throws FlotillaError CONFIG_INVALID if the request needs a proxy whose URL is invalid
 */
export function proxyFor(target: URL, env = environment): URL | undefined {
  const name = proxyVariable(target.protocol, env);
  if (name === undefined || isDirect(target, env)) return undefined;
  const value = env[name] ?? '';
  const text = value.includes('://') ? value : `http://${value}`;
  // An unescaped slash in a password would turn a part of the credentials into the host and port.
  if (/^https?:\/\/[^/?#\\]+\/?$/i.test(text) && !/%(?![\da-f]{2})/i.test(text) && URL.canParse(text))
    return new URL(text);
  throw new FlotillaError(
    'CONFIG_INVALID',
    `${name} is not the URL of an HTTP proxy; use http://HOST:PORT, and percent-encode any user name and password`,
  );
}

function isDirect({ protocol, hostname, port }: URL, env: Environment): boolean {
  const host = withoutBrackets(hostname).replace(/\.$/, '');
  if (isLoopback(`${host}:0`) || host.startsWith('kubernetes.default.svc.')) return true;
  const listed = [env['no_proxy'], env['NO_PROXY']].find(Boolean) ?? '';
  return [...alwaysDirect, env['KUBERNETES_SERVICE_HOST'] ?? '', ...listed.split(/[,\s]+/)].some((entry) =>
    matches(entry.toLowerCase(), host, port || (protocol === 'https:' ? '443' : '80')),
  );
}

function matches(entry: string, host: string, port: string): boolean {
  const [, name = entry, onlyPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== port) return false;
  const pattern = withoutBrackets(name).replaceAll(/^\*?\.|\.$/g, '');
  if (isSubnet(pattern)) return subnetMatcher([pattern])(host);
  return pattern === '*' || `.${host}`.endsWith(`.${pattern}`);
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}
