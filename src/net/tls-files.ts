import { isDeepStrictEqual } from 'node:util';
import { FlotillaError, toError } from '../errors/flotilla-error.ts';
import { validityProblems } from '../model/diagnostics.ts';
import { TlsHolder } from './tls-holder.ts';
import { parseTlsMaterial, readTlsBytes, type TlsBytes, type TlsPaths } from './tls-material.ts';

interface TlsFilesOptions {
  readonly paths: TlsPaths;
  /** The configuration section that names the files, for error messages. @default 'tls' */
  readonly section?: string;
  /** How often the TLS files are checked for changes. @default 5000 */
  readonly pollMs?: number;
  /** Called when the files change. If `problem` is set, the new contents are unusable and the old contents stay in use. */
  readonly onChange?: (problem: Error | undefined) => void;
}

/**
 * Holds TLS certificates and keys, and reloads them when their files change. The files are polled, because a file watcher can
 * miss a swapped symbolic link, which is how Kubernetes updates them.
 *
 * During a renewal, the certificate and key files may change at different times. New contents therefore take effect only once the
 * key matches the certificate and the certificate is valid.
 */
export class TlsFiles extends TlsHolder {
  readonly #options: TlsFilesOptions;
  readonly #timer: NodeJS.Timeout;
  #bytes: TlsBytes;
  #rejection: string | undefined;
  #reading = false;

  private constructor(options: TlsFilesOptions, bytes: TlsBytes) {
    super(parseTlsMaterial(options.paths, bytes));
    this.#options = options;
    this.#bytes = bytes;
    this.#timer = setInterval(() => void this.refresh(), options.pollMs ?? 5000);
    this.#timer.unref();
  }

  /**
   * Loads the files. Expired certificates are accepted, so that the process can start, report them and load their replacements.
   * @throws FlotillaError CONFIG_INVALID if a file is unreadable or malformed, or the files do not match
   */
  static async open(options: TlsFilesOptions): Promise<TlsFiles> {
    return new TlsFiles(options, await readTlsBytes(options.paths, options.section));
  }

  /** Why the latest contents of the TLS files were rejected. Undefined if the latest contents were accepted. */
  get rejection(): string | undefined {
    return this.#rejection;
  }

  /** Reads the TLS files now, and switches to their contents if they have changed and are usable. */
  async refresh(): Promise<void> {
    if (this.#reading) return;
    this.#reading = true;
    try {
      const bytes = await readTlsBytes(this.#options.paths, this.#options.section);
      if (!isDeepStrictEqual(bytes, this.#bytes)) this.#use(bytes);
      this.#rejection = undefined;
    } catch (thrown) {
      const error = toError(thrown);
      if (error.message !== this.#rejection) this.#options.onChange?.(error);
      this.#rejection = error.message;
    } finally {
      this.#reading = false;
    }
  }

  #use(bytes: TlsBytes): void {
    const material = parseTlsMaterial(this.#options.paths, bytes);
    const [fault] = validityProblems(material.certificates);
    if (fault !== undefined) throw new FlotillaError('CONFIG_INVALID', fault);
    this.#bytes = bytes;
    this.replace(material);
    this.#options.onChange?.(undefined);
  }

  override [Symbol.dispose](): void {
    clearInterval(this.#timer);
    super[Symbol.dispose]();
  }
}
