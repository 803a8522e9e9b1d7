import type { SecureContext } from 'node:tls';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { clientContext, TlsCredentials } from './tls-credentials.ts';
import type { TlsMaterial } from './tls-material.ts';

/** Holds the TLS certificates and keys that new connections use. */
export class TlsHolder implements Disposable {
  readonly #listeners = new Set<() => void>();
  #material: TlsMaterial;
  #clientContext: SecureContext | undefined;

  constructor(material: TlsMaterial) {
    this.#material = material;
  }

  get material(): TlsMaterial {
    return this.#material;
  }

  /** Returns client credentials that trust the authorities in `caFile`. Each new connection uses the newest certificates. */
  channelCredentials(): ChannelCredentials {
    return new TlsCredentials(() => (this.#clientContext ??= clientContext(this.#material.options)));
  }

  /** Calls the listener whenever reloaded certificates take effect. Returns a function that unsubscribes. */
  onMaterial(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  replace(material: TlsMaterial): void {
    this.#material = material;
    this.#clientContext = undefined;
    for (const listener of this.#listeners) listener();
  }

  [Symbol.dispose](): void {
    this.#listeners.clear();
  }
}
