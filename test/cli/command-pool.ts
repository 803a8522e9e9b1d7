import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import type { HostRequest } from './command-host.ts';

const HOST = fileURLToPath(new URL('command-host.js', import.meta.url));

export const commandTimeoutMs = 300_000;

type Command = Omit<HostRequest, 'endMarker'>;

export interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Reads one command's output. The exit code is absent if the stream closes before the end marker. */
function readOutput(stream: Readable | null, endMarker: string): Promise<{ text: string; code?: number }> {
  const end = new RegExp(`${endMarker}(\\d+)\n`);
  return new Promise((resolve) => {
    let text = '';
    const onClose = (): void => resolve({ text });
    const onData = (chunk: string): void => {
      text += chunk;
      const match = end.exec(text);
      if (match === null) return;
      stream?.off('data', onData).off('close', onClose);
      resolve({ text: text.slice(0, match.index), code: Number(match[1]) });
    };
    stream?.on('data', onData).on('close', onClose);
  });
}

/** A free host does not keep the test's thread alive, and exits when that thread ends. */
class Host {
  readonly #child: ChildProcess;
  readonly #exitCode: Promise<number | null>;

  constructor(env: NodeJS.ProcessEnv) {
    const child = spawn(process.execPath, [...nodeFlags, HOST], {
      env,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    this.#child = child;
    this.#exitCode = new Promise((resolve) => child.once('exit', resolve));
    child.unref();
    child.channel?.unref();
    for (const pipe of [child.stdout, child.stderr])
      if (pipe instanceof Socket) pipe.setEncoding('utf8').unref();
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async run(command: Command, onIdle: () => void): Promise<Run> {
    const child = this.#child;
    const endMarker = `${randomUUID()}:`;
    // This timer also keeps the test's thread alive.
    const timeout = setTimeout(() => child.kill('SIGKILL'), commandTimeoutMs);
    child.on('message', onIdle).send({ ...command, endMarker } satisfies HostRequest);
    const [out, err] = await Promise.all([
      readOutput(child.stdout, endMarker),
      readOutput(child.stderr, endMarker),
    ]);
    const code = out.code ?? (await this.#exitCode);
    clearTimeout(timeout);
    child.off('message', onIdle);
    return { code, stdout: out.text, stderr: err.text };
  }
}

/** Runs `flotilla` commands in reused processes, because starting a process takes far more CPU time than most commands. */
export class CommandPool {
  readonly #env: NodeJS.ProcessEnv;
  #free: Host[] = [];
  /** Resolves when the latest command has ended or is idle, in which case it may be waiting for the next command. */
  #turn = Promise.resolve();

  constructor(env: NodeJS.ProcessEnv) {
    this.#env = env;
  }

  async run(command: Command): Promise<Run> {
    const endTurn = await this.#takeTurn();
    this.#free = this.#free.filter(({ isRunning }) => isRunning);
    const host = this.#free.pop() ?? new Host(this.#env);
    const result = await host.run(command, endTurn);
    this.#free.push(host);
    endTurn();
    return result;
  }

  /** Waits for the previous turn, and returns the function that ends this one. */
  #takeTurn(): Promise<() => void> {
    const previous = this.#turn;
    return new Promise((begin) => {
      this.#turn = new Promise((end) => void previous.then(() => begin(end)));
    });
  }
}
