import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { target, type Measurement } from '../support/result.ts';

type Environment = Readonly<Record<string, string>>;

/** Reads what `stall-recorder.ts` writes. */
export class Stalls {
  /** The environment that makes a broker record its stalls. */
  readonly env: Environment;
  readonly #folder: string;

  constructor(folder: string, env: Environment) {
    mkdirSync(folder, { recursive: true });
    const preload = `--import=${new URL('stall-recorder.js', import.meta.url).href}`;
    this.env = {
      ...env,
      NODE_OPTIONS: `${env['NODE_OPTIONS'] ?? ''} ${preload}`,
      FLOTILLA_TEST_STALL_DIR: folder,
    };
    this.#folder = folder;
  }

  /** Adds the longest stall of the brokers that were running when `work` began. */
  async during({ brokers }: LocalCluster, work: () => Promise<Measurement>): Promise<Measurement> {
    const files = brokers.filter(({ running }) => running).map(({ pid }) => join(this.#folder, String(pid)));
    for (const file of files) writeFileSync(file, '');
    const { numbers, targets } = await work();
    const lines = files.flatMap((file) => readFileSync(file, 'latin1').split('\n').slice(0, -1));
    const longest = (column: number): number =>
      lines.reduce((most, line) => Math.max(most, Number(line.split(' ')[column])), 0);
    return {
      numbers: { ...numbers, 'stall ms': longest(0), 'stall CPU ms': longest(1) },
      targets: [...targets, target('longest stall', '<= 50 ms of CPU', longest(1) <= 50)],
    };
  }
}
