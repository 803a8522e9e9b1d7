import { perlScript } from '../perl.ts';
import type { HostNetwork } from './host-network.ts';

/** The result of probing one link with connection requests. */
interface LinkProbeResult {
  readonly responses: number;
  /** Time to the first response in ms, or undefined on timeout. */
  readonly fastestMs: number | undefined;
}

/** Sends connection requests to a closed port of `to`. On a healthy link they are refused immediately. */
export async function probeLink(
  network: HostNetwork,
  { from, to }: { readonly from: string; readonly to: string },
  { count, timeoutMs }: { readonly count: number; readonly timeoutMs: number },
): Promise<LinkProbeResult> {
  const address = network.layout.address(to);
  const script = ['perl', perlScript('knock'), String(timeoutMs), String(count), address];
  const [, responses = '', fastest = ''] = (await network.run(from, script)).trim().split(' ');
  return { responses: Number(responses), fastestMs: fastest === '-' ? undefined : Number(fastest) };
}
