import { spawn, spawnSync } from 'node:child_process';
import { relaxHeapGrowth } from '../../src/net/memory/heap.ts';
import { parseOptions } from './options.ts';
import { run } from './run.ts';

/**
 * Gives a private loopback interface Ethernet's MTU and small socket buffers. The kernel otherwise buffers megabytes per connection,
 * which hides slow readers from the broker and exhausts the TCP memory that the brokers and all clients share.
 */
const networkSetup = [
  'ip link set lo up mtu 1500',
  'echo 4096 65536 131072 > /proc/sys/net/ipv4/tcp_rmem',
  'echo 4096 16384 131072 > /proc/sys/net/ipv4/tcp_wmem',
].join(' && ');
/** The arguments for `unshare`. */
const inNamespace = ['--net', 'sh', '-c', `${networkSetup} && exec "$@"`, 'sh'];

const options = parseOptions();
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stop.abort('the run was interrupted'));

if (process.platform !== 'linux') {
  console.error('error: this command reads /proc, so it runs only on Linux');
  process.exitCode = 1;
} else if (options.namespace && spawnSync('unshare', [...inNamespace, 'true']).status === 0) {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1), '--no-namespace'];
  const child = spawn('unshare', [...inNamespace, ...command], { stdio: 'inherit' });
  stop.signal.addEventListener('abort', () => child.kill());
  child.once('exit', (code) => (process.exitCode = code ?? 1));
} else {
  if (options.namespace)
    console.log("The run uses the host's loopback interface, because it cannot create a network namespace.");
  relaxHeapGrowth();
  await run(options, stop);
}
