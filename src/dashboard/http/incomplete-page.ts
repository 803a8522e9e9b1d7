import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Download } from '../download.ts';
import type { Page } from '../pages/layout.ts';
import { markup } from '../pages/markup.ts';

/** How long a page waits for the cluster when a browser opens it. The rest of one second is left for rendering. */
export const pageWaitMs = 700;
/** The query parameter with which a visitor waits for the complete page. */
export const waitParameter = 'wait';

/**
 * Renders a page from the responses that arrive within `pageWaitMs`. If any request is still in flight then, the page shows its
 * values as unknown and becomes live. Live updates wait for the cluster, so a cluster that is merely slow completes the page.
 * @param render stops waiting for the cluster when the signal aborts
 */
export async function withoutLateResponses(
  render: (signal: AbortSignal) => Promise<Page | Download>,
  { clock, url }: { readonly clock: Clock; readonly url: URL },
): Promise<Page | Download> {
  const late = new AbortController();
  using _timer = clock.after(pageWaitMs, () => {
    const next = 'if this page does not update, run `flotilla cluster health` to find the cause';
    late.abort(new FlotillaError('UNREACHABLE', 'The cluster has not responded yet.', { next }));
  });
  const page = await render(late.signal);
  if (!late.signal.aborted || 'fileName' in page) return page;
  const query = new URLSearchParams([...url.searchParams, [waitParameter, '1']]);
  const notice = markup`<section class="health unknown" id="incomplete"><p>This page is incomplete, and updates when the cluster responds.</p>
<p class="next"><a href="?${query.toString()}">Wait for the complete page</a></p></section>`;
  return { ...page, isLive: true, main: markup`${notice}${page.main}` };
}
