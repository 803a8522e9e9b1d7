import type { OpenObjectStore, StoreAccess } from '../runtime/object-store.ts';
import { FileStore } from './file/file-store.ts';
import { requestTimeoutMs } from './requests.ts';

/** Returns the function that opens the store at an archive's URL. */
export function objectStores(_access: StoreAccess, timeoutMs = requestTimeoutMs): OpenObjectStore {
  return (url) => new FileStore(url, timeoutMs);
}
