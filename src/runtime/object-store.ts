/** An object, as a listing reports it. */
export interface StoredObject {
  readonly key: string;
  readonly bytes: number;
  /** When the object was last written, in ms since 1970 on the store's clock. */
  readonly modifiedMs: number;
}

export interface ByteRange {
  readonly at: number;
  readonly bytes: number;
}

export interface ListRequest {
  /** A folder, which is '' or ends with a slash. The listing includes its subfolders. */
  readonly prefix: string;
  /** Only keys that sort after this text are listed. It need not be a key, but must not be a folder without its slash. */
  readonly after?: string | undefined;
  /** At most 1,000. */
  readonly limit: number;
}

/**
 * The part of a bucket or a shared directory below an archive's URL. Keys are ASCII paths with slashes, relative to that URL.
 *
 * Every request has a deadline that covers its body. A request rejects with a FlotillaError that names the key and never a
 * credential: CONFIG_INVALID if the bucket or the credentials are wrong, CLOSED if the signal has aborted, and otherwise
 * STORAGE_FAILED. A rejected `put` or `delete` may still take effect, even later.
 */
export interface ObjectStore extends AsyncDisposable {
  /** Creates or replaces an object, atomically and durably. The store takes over `data`, so the caller must not use it again. */
  put(key: string, data: Buffer, signal: AbortSignal): Promise<void>;
  /** Resolves to undefined if the object does not exist. The result is shorter than the range only at the object's end. */
  get(key: string, signal: AbortSignal, range?: ByteRange): Promise<Buffer | undefined>;
  /**
   * Lists objects in the byte order of their keys, with one exception: SeaweedFS compares folders without their slash, so `a/` may
   * precede `a-b/`. Paging visits every object once in either order, and a subfolder's objects are adjacent.
   *
   * The result is shorter than the limit only at the end of the folder. A page that continues the previous one may omit an object that
   * another writer has added since the first page, unless it is the last page.
   */
  list(request: ListRequest, signal: AbortSignal): Promise<readonly StoredObject[]>;
  /** Succeeds if the object does not exist. */
  delete(key: string, signal: AbortSignal): Promise<void>;
}

/** How to reach an S3-compatible service. */
export interface StoreAccess {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  /** @default true if there is an endpoint */
  readonly pathStyle?: boolean | undefined;
  readonly caFile?: string | undefined;
  /** A file with ACCESS_KEY:SECRET_KEY, which is reloaded. @default the AWS credential chain */
  readonly credentialsFile?: string | undefined;
}

/** Opens the store at an `s3://` or `file://` URL. It makes no request, so only the store's methods report errors. */
export type OpenObjectStore = (url: string) => ObjectStore;
