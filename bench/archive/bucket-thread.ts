// A minimal S3 server with one bucket in memory. It checks neither signatures nor checksums, because a real one would do that on another machine.
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { z } from 'zod';

const bucketOptions = z.object({
  /** The time between the end of a request and its response. */
  delayMs: z.number(),
  /** Whether the log's objects can be read again. A long run would fill the memory with them. */
  keepsLog: z.boolean(),
});
export type BucketOptions = z.infer<typeof bucketOptions>;

interface Stored {
  readonly data: Buffer | undefined;
  readonly bytes: number;
  readonly time: string;
}

const { delayMs, keepsLog } = bucketOptions.parse(workerData);
const objects = new Map<string, Stored>();

function list(query: URLSearchParams): string {
  const prefix = query.get('prefix') ?? '';
  const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
  const matches = [...objects].filter(([key]) => key.startsWith(prefix) && key > after);
  const page = matches.toSorted(([a], [b]) => (a < b ? -1 : 1)).slice(0, Number(query.get('max-keys')));
  const contents = page.map(
    ([key, { bytes, time }]) =>
      `<Contents><Key>${key}</Key><Size>${bytes}</Size><LastModified>${time}</LastModified></Contents>`,
  );
  const next = `<IsTruncated>${page.length < matches.length}</IsTruncated><NextContinuationToken>${page.at(-1)?.[0] ?? ''}</NextContinuationToken>`;
  return `<ListBucketResult>${contents.join('')}${next}</ListBucketResult>`;
}

function get(key: string, range: string | undefined, response: ServerResponse): void {
  const data = objects.get(key)?.data;
  const [first, last] =
    /(\d+)-(\d+)/
      .exec(range ?? '')
      ?.slice(1)
      .map(Number) ?? [];
  if (data === undefined) response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
  else if (first === undefined || last === undefined) response.end(data);
  else {
    const part = data.subarray(first, last + 1);
    const contentRange = `bytes ${first}-${first + part.length - 1}/${data.length}`;
    response.writeHead(206, { 'content-range': contentRange }).end(part);
  }
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
  const key = decodeURIComponent(pathname.split('/').slice(2).join('/'));
  const bytes = Number(request.headers['content-length'] ?? 0);
  const data = keepsLog || !key.includes('/log/') ? Buffer.allocUnsafeSlow(bytes) : undefined;
  const body: AsyncIterable<Buffer> = request;
  let at = 0;
  for await (const chunk of body) if (data !== undefined) at += chunk.copy(data, at);
  await sleep(delayMs);
  if (request.method === 'PUT') {
    objects.set(key, { data, bytes, time: new Date().toISOString() });
    response.writeHead(200, { etag: '"1"' }).end();
  } else if (request.method === 'DELETE') {
    objects.delete(key);
    response.writeHead(204).end();
  } else if (key === '') response.end(list(searchParams));
  else get(key, request.headers.range, response);
}

const server = createServer(
  (request, response) => void serve(request, response).catch(() => response.destroy()),
);
server.listen(0, '127.0.0.1', () => {
  const address = server.address();
  parentPort?.postMessage(typeof address === 'object' ? address?.port : undefined, []);
});
