import { Command, Option } from 'commander';
import { positive, size } from '../support/flags.ts';
import { protocols, type ProtocolName } from './protocols/all.ts';

export interface Options {
  readonly protocols: readonly ProtocolName[];
  readonly clients: number;
  readonly only?: 'senders' | 'receivers';
  readonly target: 'leader' | 'follower';
  readonly topics: number;
  readonly seconds: number;
  readonly size: number;
  readonly sendRate: number;
  readonly receiveRate: number;
  readonly memory: number;
  readonly logDir?: string;
  readonly namespace: boolean;
}

export function parseOptions(): Options {
  const names = Object.keys(protocols);
  return new Command('slow-clients')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .description('Check that three brokers with a memory limit survive slow clients with large messages.')
    .addOption(
      new Option('--protocols <names...>', 'use only these protocols').choices(names).default(names, 'all'),
    )
    .option('--clients <n>', 'clients per protocol, of which half send and half receive', positive, 1000)
    .addOption(
      new Option('--only <role>', 'start only one half of the clients').choices(['senders', 'receivers']),
    )
    .addOption(
      new Option('--target <role>', 'the broker to which all clients connect')
        .choices(['leader', 'follower'])
        .default('leader'),
    )
    .option('--topics <n>', 'topics per protocol', positive, 4)
    .option('--seconds <n>', 'duration of the load after all clients have started', positive, 120)
    .addOption(sizeOption('--size', 'size of a message body', '4MiB'))
    .addOption(sizeOption('--send-rate', 'bytes per second that a sender writes', '512KiB'))
    .addOption(sizeOption('--receive-rate', 'bytes per second that most receivers read', '16KiB'))
    .addOption(sizeOption('--memory', 'memory limit of each broker', '1GiB'))
    .option('--log-dir <dir>', "keep the brokers' logs in this directory")
    .option('--no-namespace', 'do not create a network namespace')
    .parse()
    .opts<Options>();
}

function sizeOption(flag: string, description: string, fallback: string): Option {
  return new Option(`${flag} <size>`, description).argParser(size).default(size(fallback), fallback);
}
