import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { Logger } from 'pino';
import { joinAddress, splitAddress } from '../../net/address.ts';
import { readLimiter } from '../../net/memory/read-limiter.ts';
import type { PortTls } from '../../net/sniffing-port.ts';
import { securityOf } from '../../net/socket-security.ts';
import { openTcpPort, type OpenPort } from '../../net/tcp-port.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import { openFiles } from '../../runtime/open-files.ts';
import { clientAddress } from '../grpc/client-identity.ts';
import { channelLimits, type Carrier, type Channel } from './channel.ts';
import { ConnectionSet, tickMs, type PortConnection } from './connection-set.ts';
import { webSocketUpgrader, type WebSocketOptions } from './websocket.ts';

export interface ListenOptions {
  readonly clock: Clock;
  /** The address to listen on, as host:port. Port 0 selects a free port. */
  readonly address: string;
  /** @default plaintext only */
  readonly tls?: PortTls | undefined;
  readonly logger: Logger;
  /** @default this process listens, and serves every connection */
  readonly openPort?: OpenPort | undefined;
}

/** A protocol in which the client sends first. If it supports WebSocket, its first byte must not be `G`. */
export interface Protocol {
  readonly name: string;
  /** The protocol's id in TLS application-layer protocol negotiation. */
  readonly alpn: string;
  /** @default WebSocket is not served */
  readonly webSocket?: WebSocketOptions;
  open(channel: Channel, set: ConnectionSet): PortConnection;
}

/** Disposing the port closes the remaining connections, and waits up to a second for clients to read their last bytes. */
export interface Port extends AsyncDisposable {
  readonly address: string;
  /** Stops listening, and closes the connections that have not sent their handshake. */
  stopAccepting(): void;
}

/** The first byte of the HTTP request with which a WebSocket starts. */
const httpGet = 0x47;
/** TCP keep-alive detects vanished clients that have turned their protocol's keep-alive off. */
const tcpKeepAliveMs = 60_000;
const closeWaitMs = 1000;
const closePollMs = 10;

/**
 * Serves a protocol over TCP, TLS and WebSocket on one port.
 * @throws FlotillaError PORT_IN_USE
 */
export async function listen(options: ListenOptions, protocol: Protocol): Promise<Port> {
  const connections = new ConnectionSet(options.logger);
  const arrivals = new Arrivals(connections, protocol);
  const { openPort = openTcpPort } = options;
  const port = await openPort(options.address, (socket) => arrivals.take(socket), {
    tls: options.tls,
    protocols: [protocol.alpn, 'http/1.1'],
    admit(socket) {
      socket.setNoDelay().setKeepAlive(true, tcpKeepAliveMs);
      return openFiles.admit(socket, 'client');
    },
  });
  const timer = options.clock.every(
    tickMs,
    () => {
      arrivals.tick();
      connections.tick();
    },
    { aligned: false },
  );
  const stopAccepting = (): void => {
    port.close();
    arrivals.close();
    for (const connection of connections.members) if (connection.isNew) connection.destroy();
  };
  return {
    address: joinAddress({ ...splitAddress(options.address), port: port.port }),
    stopAccepting,
    async [Symbol.asyncDispose]() {
      stopAccepting();
      timer[Symbol.dispose]();
      for (const connection of connections.members) connection.shutDown();
      for (let waitedMs = 0; connections.members.size > 0 && waitedMs < closeWaitMs; waitedMs += closePollMs)
        await delay(options.clock, closePollMs);
      for (const connection of connections.members) connection.destroy();
    },
  };
}

const ignore = (): void => undefined;

/** Holds new connections until their first byte, and their WebSocket handshake if there is one, and then passes them to the protocol. */
class Arrivals {
  readonly #connections: ConnectionSet;
  readonly #protocol: Protocol;
  readonly #waiting = new Map<Duplex, { readonly remoteAddress: string; waitedMs: number }>();
  readonly #upgrade: ((socket: Duplex) => void) | undefined;
  #isClosed = false;

  constructor(connections: ConnectionSet, protocol: Protocol) {
    const { name, webSocket } = protocol;
    this.#upgrade =
      webSocket && webSocketUpgrader(name, webSocket, (socket, carrier) => this.#open(socket, carrier));
    this.#protocol = protocol;
    this.#connections = connections;
  }

  take(socket: Socket): void {
    // A TLS handshake can complete after the port has closed.
    if (this.#isClosed) return void socket.destroy();
    readLimiter.add(socket);
    const remoteAddress = clientAddress(`${socket.remoteAddress}:${socket.remotePort}`);
    this.#waiting.set(socket, { remoteAddress, waitedMs: 0 });
    socket.on('error', ignore).once('data', (chunk: Buffer) => {
      if (chunk[0] !== httpGet || this.#upgrade === undefined)
        return this.#open(socket, { stream: socket })?.receive(chunk);
      socket.pause().unshift(chunk);
      this.#upgrade(socket);
    });
    socket.resume();
  }

  tick(): void {
    for (const [socket, arrival] of this.#waiting) {
      arrival.waitedMs += tickMs;
      if (arrival.waitedMs > channelLimits.connectMs) socket.destroy();
      if (socket.destroyed) this.#waiting.delete(socket);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const socket of this.#waiting.keys()) socket.destroy();
    this.#waiting.clear();
  }

  #open(socket: Duplex, carrier: Carrier): PortConnection | undefined {
    const arrival = this.#waiting.get(socket);
    if (arrival === undefined) return void carrier.stream.destroy();
    this.#waiting.delete(socket);
    const [direct, upgraded] =
      socket instanceof TLSSocket ? (['tls', 'wss'] as const) : (['tcp', 'ws'] as const);
    const transport = carrier.stream === socket ? direct : upgraded;
    return this.#protocol.open(
      { transport, security: securityOf(socket), ...arrival, ...carrier },
      this.#connections,
    );
  }
}
