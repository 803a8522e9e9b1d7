import { createPublicKey } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { IssuerSettings } from '../../../config/identity-keys.ts';
import type { KeyMaterial } from '../../../gateway/access/key-material.ts';
import {
  Issuer,
  keysWithId,
  replaceKeys,
  type HeldKey,
  type IssuerKeys,
} from '../../../gateway/access/subjects/issuer.ts';
import type { IssuerStatus } from '../../../model/diagnostics.ts';
import { TlsHolder } from '../../../net/tls-holder.ts';
import type { CoreKeys, IssuerState } from '../link/core-keys.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

/** A key that a token names and the worker lacks. */
interface MissingKey {
  readonly id: string | undefined;
}

const keysChanged = method<[keys: CoreKeys]>('keysChanged');
const fetchKeys = method<[issuer: string, missing: MissingKey | undefined]>('fetchKeys');

function issuersOf({ issuers }: KeyMaterial): readonly Issuer[] {
  return issuers.filter((issuer) => issuer instanceof Issuer);
}

export function copyKeys(material: KeyMaterial): CoreKeys {
  return {
    texts: material.texts,
    tls: [...material.tls].map(([role, holder]) => [role, holder.material]),
    issuers: issuersOf(material).map(({ settings, status, keys, absentIds }) => ({
      settings,
      status,
      keys: keys.map(({ id, algorithms, publicKey }) => ({
        id,
        algorithms,
        pem: publicKey.export({ type: 'spki', format: 'pem' }),
      })),
      absentIds,
    })),
  };
}

/** Pushes reloaded TLS files and fetched signing keys to the workers, and fetches signing keys at their request. */
export function shareKeys(pool: Workers, material: KeyMaterial): void {
  const issuers = issuersOf(material);
  const publish = (): void => pool.notifyAll(keysChanged, copyKeys(material));
  for (const holder of material.tls.values()) holder.onMaterial(publish);
  for (const issuer of issuers) issuer.onFetched = publish;
  pool.onStart(({ link }) => {
    link.serve(fetchKeys, async (name, missing) => {
      const issuer = issuers.find(({ settings }) => settings.issuer === name);
      if (missing === undefined) issuer?.refresh();
      else issuer?.find(missing.id);
      await issuer?.fetched();
    });
    // The keys may have changed while the worker was starting.
    link.notify(keysChanged, copyKeys(material));
  });
}

/** A worker's copy of the signing keys that the core has fetched from one issuer. */
class IssuerCopy implements IssuerKeys {
  readonly #core: CoreLink;
  #state: IssuerState;
  #keys: readonly HeldKey[] = [];
  #fetching = Promise.resolve();

  constructor(core: CoreLink, state: IssuerState) {
    this.#core = core;
    this.#state = state;
    this.update(state);
  }

  get settings(): IssuerSettings {
    return this.#state.settings;
  }

  get status(): IssuerStatus {
    return this.#state.status;
  }

  update(state: IssuerState): void {
    this.#state = state;
    const keys = state.keys.map(({ pem, ...key }) => ({ ...key, publicKey: createPublicKey(pem) }));
    this.#keys = replaceKeys(this.#keys, keys);
  }

  find(id: string | undefined): readonly HeldKey[] | undefined {
    this.#core.catchUp();
    const keys = keysWithId(this.#keys, id);
    if (keys.length > 0) return keys;
    this.#fetch({ id });
    return this.#state.absentIds.includes(id) ? [] : undefined;
  }

  refresh(): void {
    this.#fetch(undefined);
  }

  readonly fetched = (): Promise<void> => this.#fetching;

  #fetch(missing: MissingKey | undefined): void {
    // The call fails only if the core has ended, and then this worker exits.
    this.#fetching = this.#core.link.call(fetchKeys, this.settings.issuer, missing).catch(() => undefined);
  }
}

/** Returns a worker's keys and certificates, which start as `first` and then follow the core's. */
export function followKeys(core: CoreLink, first: CoreKeys): KeyMaterial {
  const tls = new Map(first.tls.map(([role, material]) => [role, new TlsHolder(material)]));
  const issuers = first.issuers.map((state) => new IssuerCopy(core, state));
  core.link.follow(keysChanged, (keys) => {
    for (const [role, material] of keys.tls) {
      const holder = tls.get(role);
      if (!isDeepStrictEqual(holder?.material, material)) holder?.replace(material);
    }
    for (const [at, state] of keys.issuers.entries()) issuers[at]?.update(state);
  });
  return { texts: first.texts, tls, issuers };
}
