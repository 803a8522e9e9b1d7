import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { targetProblem } from '../../net/address.ts';

const defaultAddress = '127.0.0.1:9876';

/**
 * Resolves the `addresses` option of `connect` to a list of `host:port` addresses. If an entry is an HTTP URL, this function
 * fetches the URL and uses the addresses in the response body.
 * @param given `host:port` addresses or URLs; each string may be a list separated by commas, semicolons or spaces
 * @throws FlotillaError INVALID_ARGUMENT, or UNREACHABLE if a URL cannot be fetched
 */
export async function clientPorts(
  given: string | readonly string[] | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const texts = listed([given ?? process.env['FLOTILLA_NAMESRV'] ?? ''].flat());
  const lists = await Promise.all(
    texts.map(async (text) => (/^https?:\/\//.test(text) ? fetchList(text, signal) : [text])),
  );
  const addresses = [...new Set(lists.flat())];
  for (const address of addresses) {
    const fault = targetProblem(address);
    if (fault !== undefined) throw new FlotillaError('INVALID_ARGUMENT', `address "${address}": ${fault}`);
  }
  if (addresses.length > 0) return addresses;
  if (given === undefined) return [defaultAddress];
  throw new FlotillaError('INVALID_ARGUMENT', 'addresses is empty: expected host:port');
}

function listed(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => text.split(/[,;\s]+/)).filter((text) => text !== '');
}

async function fetchList(url: string, signal: AbortSignal): Promise<readonly string[]> {
  try {
    const response = await fetch(url, { signal });
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    return listed([await response.text()]);
  } catch (error) {
    throw new FlotillaError('UNREACHABLE', `${url}: ${toError(error).message}`, { cause: error });
  }
}
