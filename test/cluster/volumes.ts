import { chmodSync, chownSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { tempDir } from '../support/temp-dir.ts';

/** The volumes of one Kubernetes namespace, with the owners and modes that a kubelet gives them. */
export class Volumes {
  /** The files of each Secret, by the Secret's name. */
  readonly secrets = new Map<string, Readonly<Record<string, string>>>();
  readonly #t: ExecutionContext;
  readonly #claims: string;

  constructor(t: ExecutionContext) {
    this.#t = t;
    this.#claims = tempDir(t);
  }

  /** Returns a claim's directory. Like a new ext4 volume, it belongs to root and contains lost+found. */
  claim(name: string, fsGroup: number): string {
    const dir = join(this.#claims, name);
    if (existsSync(dir)) return dir;
    for (const path of [dir, join(dir, 'lost+found')]) {
      mkdirSync(path);
      chownSync(path, 0, fsGroup);
      chmodSync(path, 0o2775);
    }
    return dir;
  }

  /** Returns a directory for a Secret or ConfigMap. Its files belong to root, and are reached through symbolic links. */
  project(files: Readonly<Record<string, string>>, mode: number, fsGroup: number): string {
    const dir = tempDir(this.#t);
    chmodSync(dir, 0o755);
    mkdirSync(join(dir, '..data'));
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(dir, '..data', name), content, { mode });
      chownSync(join(dir, '..data', name), 0, fsGroup);
      symlinkSync(join('..data', name), join(dir, name));
    }
    return dir;
  }
}
