import { pbkdf2Sync, randomBytes } from 'node:crypto';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { generate } from 'mqtt-packet';
import type { DeviceCredentials } from '../../src/model/identity/devices.ts';
import { splitAddress } from '../../src/net/address.ts';
import { attemptsMax, done, timedOut, withRetries, type Client, type Outcome } from './client.ts';

/** More devices than connect in one run, so that each logs in only once. */
const deviceCount = 20_000;
const connectTimeoutMs = 5000;
const password = randomBytes(12).toString('hex');
const nameOf = (device: number): string => `meter-${device}`;

/** Returns the fleet's logins, with Mosquitto's hashes of this cost. */
export function fleetDevices(iterations: number): DeviceCredentials[] {
  const salt = randomBytes(12);
  const digest = pbkdf2Sync(password, salt, iterations, 64, 'sha512');
  const passwordHash = `$7$${iterations}$${salt.toString('base64')}$${digest.toString('base64')}`;
  return Array.from({ length: deviceCount }, (_, device) => ({ name: nameOf(device), passwordHash }));
}

interface FleetOptions {
  /** Whether devices disconnect at once, because an unlimited broker would admit thousands of them. */
  readonly isWarmUp: boolean;
  /** How long an attempt waits for its CONNACK. @default 5000 */
  readonly timeoutMs?: number;
}

/** Each request connects another MQTT device, with a full TLS handshake and a persistent session. The device then stays online. */
export class Fleet implements Client {
  disconnects = 0;
  /** The number of attempts that failed, by reason. */
  readonly failedAttempts: Map<Outcome, number> = new Map();
  readonly #address: string;
  readonly #secureContext: SecureContext;
  readonly #isWarmUp: boolean;
  readonly #timeoutMs: number;
  readonly #sockets = new Set<TLSSocket>();
  #devices = 0;
  #isDisposed = false;

  constructor(
    address: string,
    ca: string | undefined,
    { isWarmUp, timeoutMs = connectTimeoutMs }: FleetOptions,
  ) {
    this.#timeoutMs = timeoutMs;
    this.#isWarmUp = isWarmUp;
    this.#address = address;
    // The host's OpenSSL configuration may prefer a slower curve, on which the load generator would spend most of its time.
    this.#secureContext = createSecureContext({ ca, ecdhCurve: 'X25519' });
  }

  request(): Promise<Outcome> {
    const device = this.#devices++;
    const login = generate({
      cmd: 'connect',
      clientId: this.#isWarmUp ? `warm-up-${device}` : nameOf(device),
      clean: false,
      keepalive: 300,
      username: nameOf(device % deviceCount),
      password: Buffer.from(password),
    });
    return withRetries(
      attemptsMax,
      async () => {
        const outcome = await this.#attempt(login);
        if (outcome !== done) this.failedAttempts.set(outcome, (this.failedAttempts.get(outcome) ?? 0) + 1);
        return outcome;
      },
      () => 500 + 1000 * Math.random(),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    for (const socket of this.#sockets) socket.destroy();
    return Promise.resolve();
  }

  #attempt(login: Buffer): Promise<Outcome> {
    if (this.#isDisposed) return Promise.resolve('closed');
    const socket = connect({ ...splitAddress(this.#address), secureContext: this.#secureContext });
    this.#sockets.add(socket);
    return new Promise((resolve) => {
      let isOnline = false;
      const finish = (outcome: Outcome): void => {
        clearTimeout(timer);
        isOnline = outcome === done && !this.#isWarmUp;
        if (!isOnline) socket.destroy();
        resolve(outcome);
      };
      const timer = setTimeout(finish, this.#timeoutMs, timedOut);
      socket.setNoDelay().on('error', () => undefined);
      socket.once('secureConnect', () => socket.write(login));
      socket.once('data', ([, , , code]: Buffer) => finish(code === 0 ? done : `CONNACK ${code}`));
      socket.once('close', () => {
        this.#sockets.delete(socket);
        if (isOnline) this.disconnects++;
        finish('closed');
      });
    });
  }
}
