import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { objectStores } from '../../src/object-store/open.ts';
import { objectStoreContract } from './object-store.ts';

objectStoreContract('file', async () => {
  const root = await mkdtemp(join(tmpdir(), 'flotilla-objects-'));
  const store = objectStores({})(`file://${root}`);
  return {
    store,
    now: Date.now,
    settle: async (promise) => promise,
    async [Symbol.asyncDispose]() {
      await store[Symbol.asyncDispose]();
      await rm(root, { recursive: true, force: true });
    },
  };
});
