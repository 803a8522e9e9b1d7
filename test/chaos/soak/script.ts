import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const { scripts } = z
  .object({ scripts: z.record(z.string(), z.string()) })
  .parse(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));
/** The time is up after the first run. */
export const oneRun = 'npm run soak -- --minutes 0.00001';

export interface Started {
  readonly child: ChildProcess;
  readonly output: () => string;
  readonly exitCode: Promise<unknown>;
}

/** Starts `npm run SCRIPT -- ARGS` as package.json defines it, without the build. */
export function startScript(command: string, env = process.env): Started {
  const [, script = '', args = ''] = /^npm run (\S+) -- (.*)$/u.exec(command) ?? [];
  const [, nodeArgs = ''] = scripts[script]?.split('&& node ') ?? [];
  const child = spawn(process.execPath, `${nodeArgs} ${args}`.split(' '), { cwd: root, env });
  const parts: string[] = [];
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (part: string) => parts.push(part));
  const exitCode = once(child, 'close').then(([code]: unknown[]) => code);
  return { child, output: () => parts.join(''), exitCode };
}

/** The value of the first line of the summary that starts with this word. */
export function field({ output }: Started, name: string): string {
  return new RegExp(`^ *${name} +(.*)$`, 'mu').exec(output())?.[1] ?? `no ${name} in the output`;
}
