import type { BehaviorSubject } from 'rxjs';
import type { BrokerConfig } from '../../../config/types.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

const showConfig = method<[config: BrokerConfig]>('showConfig');

export function pushConfig(pool: Workers, config$: BehaviorSubject<BrokerConfig>): Disposable {
  pool.onStart(({ link }) => link.notify(showConfig, config$.value));
  const changes = config$.subscribe((config) => pool.notifyAll(showConfig, config));
  return { [Symbol.dispose]: () => changes.unsubscribe() };
}

/** Returns a getter of the broker's running configuration. */
export function followConfig(core: CoreLink, initial: BrokerConfig): () => BrokerConfig {
  let config = initial;
  core.link.follow(showConfig, (newest) => void (config = newest));
  return () => {
    core.catchUp();
    return config;
  };
}
