import type { ServerResponse } from 'node:http';
import type { Clock } from '../../runtime/clock.ts';
import { headersOf } from './response.ts';

/** A browser receives the navigation after this long, even if the cluster has not responded yet. */
const earlyMs = 800;

/**
 * Waits for a page. If the page is late, starts the response with `opening`, so that the visitor can navigate in the meantime.
 * The caller must then end the response with the rest of the document.
 */
export async function openIfLate<T>(
  page: Promise<T>,
  { response, clock, opening }: { response: ServerResponse; clock: Clock; opening: () => string },
): Promise<T> {
  using _timer = clock.after(earlyMs, () => {
    // `X-Accel-Buffering: no` stops nginx from buffering the opening.
    response.writeHead(200, { ...headersOf('text/html; charset=utf-8'), 'x-accel-buffering': 'no' });
    response.write(opening());
  });
  return await page;
}
