import type { ByteRange, ListRequest, StoreAccess, StoredObject } from '../../runtime/object-store.ts';

/** How many requests a store runs at once, each on its own connection. */
export const connectionsMax = 16;

export interface ThreadStart {
  readonly url: string;
  readonly access: StoreAccess;
}

export type Operation =
  | { readonly kind: 'put'; readonly key: string; readonly data: ArrayBuffer }
  | { readonly kind: 'get'; readonly key: string; readonly range: ByteRange | undefined }
  | { readonly kind: 'list'; readonly request: ListRequest }
  | { readonly kind: 'delete'; readonly key: string };

export interface Result {
  readonly data?: ArrayBuffer | undefined;
  readonly objects?: readonly StoredObject[];
}

export type ToThread = { readonly id: number } & (Operation | { readonly kind: 'abort' });

export type FromThread = { readonly id: number } & (
  | { readonly kind: 'received'; readonly bytes: number }
  | { readonly kind: 'done'; readonly result: Result }
  | {
      readonly kind: 'failed';
      readonly isMisconfigured: boolean;
      readonly message: string;
      readonly next: string | undefined;
    }
);
