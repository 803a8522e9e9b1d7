import type { OpenObjectStore, StoreAccess } from '../runtime/object-store.ts';
import { FileStore } from './file/file-store.ts';
import { requestTimeoutMs } from './requests.ts';
import { S3Store } from './s3/s3-store.ts';

/** Returns the function that opens the store at an archive's URL, which `parseArchiveUrl` must have accepted. */
export function objectStores(access: StoreAccess, timeoutMs = requestTimeoutMs): OpenObjectStore {
  return (url) =>
    url.startsWith('s3://') ? new S3Store(url, access, timeoutMs) : new FileStore(url, timeoutMs);
}
