// Runs the code that most brokers, NameServers and commands need, so that it enters the code cache (scripts/test-bundles.mjs).
import { runCommand } from '../../src/cli/run-command.ts';
import { startInProcess } from '../support/in-process-cluster.ts';

const cluster = await startInProcess({ brokers: 3 });
const commands = [
  'topic create orders',
  'produce orders hello',
  'consume orders -g billing -n 1',
  'topic describe orders',
  'cluster status',
  'cluster health --wait 60s',
];
const options = ['--namesrv', cluster.namesrvAddresses.join(), '--timeout', '60s'];
for (const command of commands) await runCommand([...command.split(' '), ...options]);
await cluster.stop();
