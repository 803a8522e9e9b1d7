import { unwatchFile, watchFile, type Stats } from 'node:fs';
import type { Logger } from 'pino';
import { BehaviorSubject, debounceTime, Observable } from 'rxjs';
import { resolveBrokerConfig } from '../../config/broker-config.ts';
import { expandHome } from '../../config/home-path.ts';
import { brokerKeys } from '../../config/keys.ts';
import { fileLayer } from '../../config/layers.ts';
import type { Sources } from '../../config/resolve.ts';
import type { BrokerConfig } from '../../config/types.ts';
import { toError } from '../../errors/flotilla-error.ts';

const pollMs = 1000;
/** The time that an editor gets to finish writing the file. */
const settleMs = 200;

/** Returns the broker's running configuration, whose `namesrv` key follows the configuration file for as long as the process runs. */
export function watchConfig(
  initial: BrokerConfig,
  sources: Sources,
  logger: Logger,
): BehaviorSubject<BrokerConfig> {
  const config$ = new BehaviorSubject(initial);
  if (sources.file === undefined) return config$;
  const file = expandHome(sources.file);
  changesOf(file)
    .pipe(debounceTime(settleMs))
    .subscribe(() => {
      try {
        config$.next(reload(config$.value, { ...sources, file, onWarning: () => undefined }, logger));
      } catch (error) {
        logger.warn(
          { file, reason: toError(error).message },
          'the changed configuration file is invalid, so the broker keeps its settings; correct the file before the next restart',
        );
      }
    });
  return config$;
}

/** Polls the file, because a file watcher can miss a swapped symbolic link, which is how Kubernetes updates files. */
function changesOf(file: string): Observable<void> {
  return new Observable((subscriber) => {
    const onChange = (stats: Stats): void => {
      if (stats.isFile()) subscriber.next();
    };
    watchFile(file, { interval: pollMs, persistent: false }, onChange);
    return () => unwatchFile(file, onChange);
  });
}

function reload(
  running: BrokerConfig,
  sources: Sources & { readonly file: string },
  logger: Logger,
): BrokerConfig {
  const { namesrv, settings: wanted = [] } = resolveBrokerConfig(sources);
  const { settings = [] } = running;
  const origin = wanted.find(({ key }) => key === 'namesrv')?.origin;
  const inFile = fileLayer(sources.file, brokerKeys).values.get('namesrv');
  if (inFile !== undefined && namesrv.length > 0 && inFile.origin !== origin)
    logger.warn(
      { origin },
      'namesrv in the configuration file has no effect, because a flag or variable overrides it',
    );

  const changed = wanted.filter(({ value }, at) => value !== settings[at]?.value);
  // An empty list is more likely a mistake than a wish to hide the broker from all clients.
  const applied = changed.find(({ key }) => key === 'namesrv' && namesrv.length > 0);
  const keys = changed.filter((setting) => setting !== applied).map(({ key }) => key);
  if (keys.length > 0)
    logger.warn({ keys }, 'the configuration file changed; restart the broker to apply these keys');
  if (applied === undefined) return running;
  logger.info({ namesrv }, 'reloaded the list of NameServers');
  return {
    ...running,
    namesrv,
    settings: settings.map((setting) => (setting.key === applied.key ? applied : setting)),
  };
}
