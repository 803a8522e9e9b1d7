/** The interface that the demo requires from a client library. */
export interface DemoClient extends AsyncDisposable {
  /** The client library's name, as shown in the demo's output. */
  readonly name: string;
  send(message: { readonly tag: string; readonly body: Buffer }): Promise<unknown>;
  /** Receives and acknowledges messages until the signal is aborted. */
  consume(onMessage: (body: Buffer) => void, signal: AbortSignal): Promise<void>;
}

export interface DemoClientOptions {
  readonly namesrvAddresses: readonly string[];
  readonly topic: string;
  readonly group: string;
  /** Number of consumers in the consumer group. */
  readonly consumers: number;
  readonly logFile: string;
}
