import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';

export interface HttpResponse {
  readonly status: number;
  readonly type: string;
  readonly body: string | Buffer;
  readonly headers?: OutgoingHttpHeaders;
}

/**
 * The security headers of every response. They restrict pages to resources from this server, and prevent other sites from
 * embedding the pages in a frame. The referrer policy must not be `no-referrer`, because browsers would then hide the `Origin`
 * header of form posts, which the check against cross-site request forgery needs.
 */
const protections: OutgoingHttpHeaders = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
};

export function headersOf(type: string): OutgoingHttpHeaders {
  return { ...protections, 'content-type': type, 'cache-control': 'no-store' };
}

export function send(response: ServerResponse, { status, type, body, headers }: HttpResponse): void {
  response.writeHead(status, {
    ...headersOf(type),
    'content-length': Buffer.byteLength(body),
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? '' : body);
}

export function text(status: number, body: string): HttpResponse {
  return { status, type: 'text/plain; charset=utf-8', body: `${body}\n` };
}

export function htmlResponse(status: number, body: string): HttpResponse {
  return { status, type: 'text/html; charset=utf-8', body };
}

/** Redirects the browser to a local path, which it requests with GET. */
export function redirect(path: string, headers: OutgoingHttpHeaders = {}): HttpResponse {
  return { ...text(303, path), headers: { location: path, ...headers } };
}

/** Builds a response that the browser saves as a file. */
export function fileResponse({
  fileName,
  type,
  body,
}: Pick<HttpResponse, 'type' | 'body'> & { readonly fileName: string }): HttpResponse {
  return {
    status: 200,
    type,
    body,
    headers: { 'content-disposition': `attachment; filename="${fileName}"` },
  };
}
