import type { Socket } from 'node:net';
import { isLoopback, joinAddress, type HostPort } from './address.ts';
import { hasProxySignature, parseProxyHeader } from './proxy-protocol.ts';

interface HeadListener {
  /** Receives the client's first bytes, which remain unread in the socket. */
  onHead(head: Buffer): void;
  onRejected(cause: string): void;
}

const jmsAdvice = 'which Flotilla does not serve; use an AMQP 1.0 client, such as Qpid JMS, on the AMQP port';
const causes = {
  malformed: 'the PROXY protocol header is malformed',
  untrusted:
    "the connection starts with a PROXY protocol header; add the load balancer's address to proxyProtocol.from",
  repeated:
    'the connection has two PROXY protocol headers; configure the last load balancer to accept the first one',
  openWire: `the client uses ActiveMQ's OpenWire protocol, ${jmsAdvice}`,
  artemis: `the client uses the Artemis Core protocol, ${jmsAdvice}`,
} as const;

/**
 * Waits for a client's first bytes. If the connection is from a trusted proxy, this function first consumes an optional PROXY protocol
 * header, and makes the socket report the client's address (S61). A connection that ends earlier, such as a health check, is closed.
 */
export function readHead(socket: Socket, isFromProxy: boolean, listener: HeadListener): void {
  let head: Buffer = Buffer.alloc(0);
  let mayHaveHeader = isFromProxy;
  const close = (): void => void socket.destroy();
  const onReadable = (): void => {
    const chunk: unknown = socket.read();
    if (!Buffer.isBuffer(chunk)) return;
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    if (mayHaveHeader) {
      const header = parseProxyHeader(head);
      if (header.kind === 'incomplete') return;
      if (header.kind === 'malformed') return listener.onRejected(causes.malformed);
      mayHaveHeader = false;
      if (header.kind === 'complete') {
        if (header.source !== undefined) adoptSource(socket, header.source);
        head = head.subarray(header.bytes);
      }
    }
    if (head.length === 0) return;
    socket.off('readable', onReadable).off('end', close);
    const cause = rejectionCause(head, isFromProxy);
    if (cause !== undefined) return listener.onRejected(cause);
    socket.unshift(head);
    listener.onHead(head);
  };
  socket.on('readable', onReadable).on('end', close);
}

/** Overrides the address that a socket reports, because HTTP/2, gRPC and the fronts all read it from there. */
export function setRemoteAddress(socket: Socket, from: Pick<Socket, 'remoteAddress' | 'remotePort'>): void {
  Object.defineProperties(socket, {
    remoteAddress: { value: from.remoteAddress },
    remotePort: { value: from.remotePort },
  });
}

function adoptSource(socket: Socket, source: HostPort): void {
  // The dashboard trusts clients on this machine, so a client on a remote proxy's loopback interface must not look like one.
  const proxy = joinAddress({ host: socket.remoteAddress ?? '', port: 0 });
  if (isLoopback(joinAddress(source)) && !isLoopback(proxy)) return;
  // The port distinguishes a host's connections. A proxy that does not know it sends 0.
  setRemoteAddress(socket, { remoteAddress: source.host, remotePort: source.port || socket.remotePort });
}

function rejectionCause(head: Buffer, isFromProxy: boolean): string | undefined {
  if (hasProxySignature(head)) return isFromProxy ? causes.repeated : causes.untrusted;
  if (head.toString('latin1', 4, 13) === '\x01ActiveMQ') return causes.openWire;
  return head.toString('latin1', 0, 7) === 'ARTEMIS' ? causes.artemis : undefined;
}
