import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { isLoopback } from './address.ts';
import { parseCertificates, pemOf } from './pem.ts';
import { parseFile } from './tls-material.ts';
import { trustAnchors } from './trust-anchors.ts';

const responseBytesMax = 1024 * 1024;

export interface ProviderRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly signal?: AbortSignal | undefined;
}

/** Returns why Flotilla does not call an identity provider at this URL, or undefined if it does. */
export function providerUrlProblem(text: string): string | undefined {
  if (!URL.canParse(text)) return 'expected a URL such as https://login.example.com/realms/prod';
  const { protocol, hostname, username, password } = new URL(text);
  if (username + password !== '') return "the provider's URLs must not contain credentials; use tokenFile";
  const isSafe = protocol === 'https:' || (protocol === 'http:' && isLoopback(`${hostname}:0`));
  return isSafe ? undefined : "the provider's URLs must use https, except on loopback";
}

/**
 * Returns a `fetch` for an identity provider, because the global one cannot trust a private CA or use a proxy. It follows no redirects.
 * @param caFile is read for each request, so it can be replaced at any time. @default the CAs that Node.js trusts
 */
export function providerFetch(caFile?: string): (url: string, request: ProviderRequest) => Promise<Response> {
  return async (url, { method = 'GET', headers = {}, body, signal }) => {
    const fault = providerUrlProblem(url);
    if (fault !== undefined) throw new Error(fault);
    const ca =
      caFile === undefined ? undefined : pemOf(parseFile(caFile, await readFile(caFile), parseCertificates));
    const { protocol } = new URL(url);
    const { outboundAgent } = await import('./outbound-agent.ts');
    const agent = outboundAgent(protocol, trustAnchors(ca), signal);
    const { request } = await (protocol === 'https:' ? import('node:https') : import('node:http'));
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Common firewall rules block requests that have no User-Agent.
      request(url, { method, headers: { ...headers, 'user-agent': 'flotilla' }, signal, agent }, resolve)
        .on('error', reject)
        .on('close', () => reject(new Error('the connection closed without a response')))
        .end(body instanceof URLSearchParams ? body.toString() : (body ?? undefined));
    });
    const bytes = await readBody(response);
    return new Response(bytes.length === 0 ? null : bytes.toString(), {
      status: response.statusCode ?? 502,
      headers: Object.entries(response.headers).map(([name, value]): [string, string] => [
        name,
        String(value),
      ]),
    });
  };
}

async function readBody(body: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error('the response is larger than 1 MiB');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
