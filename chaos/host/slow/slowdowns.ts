import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { groupBy } from '../../history/get-or-insert.ts';
import type { FaultEffect } from '../fault.ts';
import { hostNameOf, type Conditions, type Resource } from './conditions.ts';

/** Slows down the disks, CPUs or DNS lookups of the processes that were started with `envOf`. */
export class Slowdowns {
  readonly #files: { readonly conditions: string; readonly journal: string };

  constructor(outDir: string) {
    const path = resolve(outDir, 'slowdowns');
    this.#files = { conditions: `${path}.json`, journal: `${path}.journal` };
  }

  envOf(node: string): Readonly<Record<string, string>> {
    const preload = new URL('preload.js', import.meta.url);
    preload.search = new URLSearchParams({ ...this.#files, node }).toString();
    return { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload.href}` };
  }

  /** Replaces the current conditions, and forgets the earlier delays. */
  async set(conditions: Conditions): Promise<void> {
    const { conditions: file, journal } = this.#files;
    await writeFile(journal, '');
    await writeFile(`${file}.next`, JSON.stringify(conditions));
    await rename(`${file}.next`, file);
  }

  async clear(): Promise<void> {
    await rm(this.#files.conditions, { force: true });
  }

  /** The conditions are effective if they have delayed each of the nodes since `set`. */
  async effectOn(resource: Resource, nodes: readonly string[]): Promise<FaultEffect> {
    const lines = (await readFile(this.#files.journal, 'utf8')).split('\n').map((line) => line.split(' '));
    const delays = groupBy(
      lines.filter(([kind]) => kind === resource),
      ([, node]) => node,
    );
    const texts = nodes.map((node) => {
      const own = delays.get(node) ?? [];
      return `${node} ${own.length} (${own.reduce((sum, [, , ms]) => sum + Number(ms), 0)} ms)`;
    });
    return {
      effective: nodes.every((node) => delays.has(node)),
      evidence: `${resource} delays: ${texts.join(', ')}`,
    };
  }
}

/** Replaces the IP addresses of the peer ports in a broker's `--member` arguments with host names. */
export function withHostNames(args: readonly string[]): readonly string[] {
  return args.map((arg, at) =>
    args[at - 1] === '--member'
      ? arg.replace(/^(.+)=([\d.]+)/u, (_, name: string, ip: string) => `${name}=${hostNameOf(name, ip)}`)
      : arg,
  );
}
