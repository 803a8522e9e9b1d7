/** A call between the gateways of one broker. Its arguments and result are copied, so they must be plain data. */
export interface SiblingCall<Args extends unknown[], Result> {
  readonly name: string;
  /** Is never set. It only carries the types. */
  readonly signature?: (...args: Args) => Result;
}

export interface Responses<Result> {
  readonly results: readonly Result[];
  /** False if a process failed or did not respond in time. */
  readonly isComplete: boolean;
}

/** Passes a call to `Siblings.handle` in every other process of the broker. */
interface SiblingTransport {
  /** Never rejects. */
  ask(name: string, args: readonly unknown[]): Promise<Responses<unknown>>;
  tell(name: string, args: readonly unknown[]): void;
  machineMs(): number;
}

/**
 * The core sends this to every gateway when a worker has ended or stopped responding, and to each worker that starts later. The worker
 * may not have shared its latest state.
 */
export const workerLostCall: SiblingCall<[], void> = { name: 'workerLost' };

type Handler = (...args: unknown[]) => unknown;

/**
 * The gateways in the other processes of this broker, which exist only with `gateway.workers`. Any connection can reach any of these
 * processes, so state that spans connections must be shared with them. Every call passes through the core, and must therefore stay off
 * the path of sends and receives.
 */
export class Siblings {
  readonly #handlers = new Map<string, Handler>();
  readonly #snapshots = new Map<string, () => readonly unknown[]>();
  #transport: SiblingTransport | undefined;

  get exist(): boolean {
    return this.#transport !== undefined;
  }

  /** Returns a monotonic time that all processes of this broker share. It is always 0 if there are no others. */
  machineMs(): number {
    return this.#transport?.machineMs() ?? 0;
  }

  connect(transport: SiblingTransport): void {
    this.#transport = transport;
  }

  serve<Args extends unknown[], Result>(
    call: SiblingCall<Args, Result>,
    run: (...args: NoInfer<Args>) => NoInfer<Result> | Promise<NoInfer<Result>>,
  ): void;
  serve({ name }: { readonly name: string }, run: Handler): void {
    this.#handlers.set(name, run);
  }

  /** Runs the call in the other processes, and collects their results. */
  ask<Args extends unknown[], Result>(
    call: SiblingCall<Args, Result>,
    ...args: NoInfer<Args>
  ): Promise<Responses<Result>>;
  ask({ name }: { readonly name: string }, ...args: unknown[]): Promise<Responses<unknown>> {
    return this.#transport?.ask(name, args) ?? Promise.resolve({ results: [], isComplete: true });
  }

  /** Runs the call in the other processes without waiting for them. */
  tell<Args extends unknown[]>({ name }: SiblingCall<Args, void>, ...args: NoInfer<Args>): void {
    this.#transport?.tell(name, args);
  }

  /** Makes the core run the call in each new worker, before the worker gets clients. */
  tellNewWorkers<Args extends unknown[]>({ name }: SiblingCall<Args, void>, args: () => NoInfer<Args>): void {
    this.#snapshots.set(name, args);
  }

  /** Returns the calls that bring a new worker up to date. */
  snapshot(): [name: string, args: readonly unknown[]][] {
    return [...this.#snapshots].map(([name, args]) => [name, args()]);
  }

  /** Runs a call from another process. A front that this process has not opened has no state, so its calls have no effect. */
  handle(name: string, args: readonly unknown[]): unknown {
    return this.#handlers.get(name)?.(...args);
  }
}
