import { lookup } from 'node:dns/promises';
import type { Logger } from 'pino';
import type { BrokerConfig } from '../config/types.ts';
import { toError } from '../errors/flotilla-error.ts';
import type { ClientPort } from '../fronts/client-port.ts';
import type { ResourceStack } from '../lifecycle/resource-stack.ts';
import type { ClusterView } from '../model/cluster.ts';
import { joinAddress, splitAddress } from '../net/address.ts';
import { lockAddress, lockPort } from '../net/port-lock.ts';
import type { OpenedPort } from '../net/tcp-port.ts';

interface VipPortDeps {
  readonly clientPort: ClientPort;
  readonly directory: { readonly view: ClusterView; onChange(listener: () => void): () => void };
  readonly logger: Logger;
  readonly stack: ResourceStack;
}

const usedByCluster = 'a broker or NameServer of the cluster uses the same port number';

/**
 * Serves clients on the client port minus 2 as well, which RocketMQ calls the VIP channel.
 *
 * If `classic.vipPort` is not set, every configured listener has priority over this port. The broker releases it when a process on
 * this host requests it. The broker also avoids the ports of the cluster's servers, because it would otherwise answer in place of a
 * stopped server.
 * @throws FlotillaError PORT_IN_USE if `classic.vipPort` is true
 */
export async function serveVipPort(config: BrokerConfig, deps: VipPortDeps): Promise<void> {
  const { clientPort, directory, logger, stack } = deps;
  const [{ host }, port] = [splitAddress(config.listen), clientPort.port - 2];
  const address = joinAddress({ host, port });
  const setting = config.classic?.vipPort;
  if (setting === true) await clientPort.addListener(address);
  if (setting !== undefined) return;

  const report = (cause: string): void =>
    logger.info(
      { address, cause },
      'the broker does not serve its client port minus 2; disable the VIP channel in rocketmq-dashboard and in Java clients up to 4.5.0',
    );
  if (usesPort(config, directory.view, port)) return report(usedByCluster);
  let listener: OpenedPort | undefined;
  const release = (cause: string): void => {
    if (listener === undefined) return;
    listener.close();
    listener = undefined;
    report(cause);
  };
  try {
    const lock = lockAddress({ host: (await lookup(host)).address, port });
    stack.use(await lockPort(lock, () => release('another listener on this host is configured to use it')));
    listener = await clientPort.addListener(address);
  } catch (error) {
    return report(toError(error).message);
  }
  stack.defer(
    directory.onChange(() => {
      if (usesPort(config, directory.view, port)) release(usedByCluster);
    }),
  );
}

/** Whether a known server has this port number. Hosts are not compared, because different names can refer to the same host. */
function usesPort({ members, namesrv }: BrokerConfig, view: ClusterView, port: number): boolean {
  return [...members, ...view.groups.flatMap((group) => group.brokers)]
    .flatMap(({ clientAddress, peerAddress }) => [clientAddress, peerAddress])
    .concat(namesrv)
    .some((address) => address.endsWith(`:${port}`));
}
