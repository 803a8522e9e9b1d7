import type { HttpResponse } from './response.ts';

/**
 * Handles the path prefix under which a reverse proxy publishes the dashboard. Pages are rendered with root-relative links, and
 * this class adds the prefix to those links.
 */
export class BasePath {
  /** The base path without a trailing slash. Empty if the dashboard is at the root. */
  readonly path: string;

  constructor(publicUrl: URL | undefined) {
    this.path = publicUrl?.pathname.replace(/\/+$/, '') ?? '';
  }

  /**
   * Removes the base path from the start of a request URL. The base path may be absent, because some reverse proxies remove it
   * before they forward the request.
   */
  strip(target: string): string {
    const rest = target.slice(this.path.length);
    if (!target.startsWith(this.path) || !/^($|[/?])/.test(rest)) return target;
    return rest.startsWith('/') ? rest : `/${rest}`;
  }

  /**
   * Adds the base path to the links in the HTML. The regular expression matches only real attributes, because it requires a
   * literal quote, and all quotes in page text are escaped.
   */
  inMarkup(html: string): string {
    return this.path === '' ? html : html.replaceAll(/ (href|src|action)="\//g, ` $1="${this.path}/`);
  }

  inResponse(response: HttpResponse): HttpResponse {
    const { type, body, headers } = response;
    if (headers?.location !== undefined)
      return { ...response, headers: { ...headers, location: this.path + headers.location } };
    return type.startsWith('text/html') ? { ...response, body: this.inMarkup(String(body)) } : response;
  }
}
