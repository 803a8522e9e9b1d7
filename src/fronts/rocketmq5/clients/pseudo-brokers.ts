import { isIP } from 'node:net';
import { splitAddress } from '../../../net/address.ts';
import type { Address } from '../../../proto/gen/apache/rocketmq/v2/Address.ts';
import type { Broker } from '../../../proto/gen/apache/rocketmq/v2/Broker.ts';
import type { Quirks } from '../quirks.ts';
import type { BrokerInfo } from '../../../model/cluster.ts';

type Scheme = 'IPv4' | 'IPv6' | 'DOMAIN_NAME';

interface Client extends Pick<Quirks, 'spareAddresses'> {
  /** Whether clients that verify certificates may connect to brokers with TLS. */
  readonly hasTls: boolean;
}

/**
 * The maximum combined length of the addresses in one route entry. The Go client joins these addresses into one TLS server name,
 * which may have at most 255 characters.
 */
const addressCharsMax = 250;

/**
 * Returns the `Broker` entries of a topic's route, one for each live broker. Some clients cannot fail over between entries. For
 * those clients, each entry also lists the next few brokers' addresses as spares, enough to survive the failure of a minority of
 * the brokers. Each entry has a different address list, because with identical lists one unresponsive broker could block every
 * call.
 */
export function pseudoBrokers(
  brokers: readonly Pick<BrokerInfo, 'name' | 'clientAddress'>[],
  client: Client,
): readonly Broker[] {
  const own = brokers.map(({ name, clientAddress }) => ({
    name,
    id: 0,
    endpoints: endpointsOf(clientAddress),
  }));
  const scheme = sharedScheme(new Set(own.map(({ endpoints }) => endpoints.scheme)), client);
  if (scheme === undefined) return own;
  const asTarget = client.spareAddresses === 'IPv4 without TLS, as a target';
  const longest = Math.max(...brokers.map(({ clientAddress }) => clientAddress.length));
  const fitting = Math.max(1, Math.floor(addressCharsMax / (longest + 1)));
  // Add one more spare for a client that joins the addresses into one gRPC target. After a failure, gRPC avoids the address for
  // about a second. In a rolling restart, the next broker may already be down during that second.
  const spares = Math.floor(own.length / 2) + (asTarget ? 1 : 0);
  const count = Math.min(fitting, own.length, 1 + spares);
  return own.map((broker, at) => {
    const reached = [...own.slice(at), ...own.slice(0, at)].slice(0, count);
    const addresses = reached.flatMap((each) => each.endpoints.addresses);
    return {
      ...broker,
      endpoints: { scheme, addresses: asTarget && addresses.length > 1 ? targetOf(addresses) : addresses },
    };
  });
}

/**
 * Prefixes the first host with `ipv4:`, so that the client gets a valid gRPC target when it joins the addresses with commas. An
 * example is `ipv4:10.0.0.1:1,10.0.0.2:1`.
 */
function targetOf([first, ...others]: readonly Address[]): Address[] {
  return [{ ...first, host: `ipv4:${first?.host ?? ''}` }, ...others];
}

/**
 * Returns the address scheme (IPv4 or IPv6) for a route entry that includes other brokers' addresses as spares. Returns undefined
 * if this client needs no spares, or cannot use addresses of the kinds in `schemes` as spares.
 */
function sharedScheme(schemes: ReadonlySet<Scheme>, { spareAddresses, hasTls }: Client): Scheme | undefined {
  const [scheme = 'DOMAIN_NAME'] = schemes;
  const isNumeric = schemes.size === 1 && scheme !== 'DOMAIN_NAME';
  // RocketMQ defines no scheme for a list of host names, so declare IPv4. A client that accepts any address ignores the scheme.
  if (spareAddresses === 'any') return isNumeric ? scheme : 'IPv4';
  if (spareAddresses === undefined || !isNumeric) return undefined;
  const accepts = {
    numeric: true,
    'numeric without TLS': !hasTls,
    'IPv4 without TLS, as a target': scheme === 'IPv4' && !hasTls,
  };
  return accepts[spareAddresses] ? scheme : undefined;
}

function endpointsOf(address: string): { scheme: Scheme; addresses: Address[] } {
  const { host, port } = splitAddress(address);
  const family = isIP(host);
  const scheme = family === 4 ? 'IPv4' : family === 6 ? 'IPv6' : 'DOMAIN_NAME';
  return { scheme, addresses: [{ host, port }] };
}
