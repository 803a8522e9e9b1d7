import { missingText } from '../../client/admin/survey.ts';
import type { MissingPart } from '../../client/admin/types/inventory.ts';
import { markup, type Content } from './markup.ts';

/** Renders a warning that names the servers whose data is missing, or nothing if all servers responded. */
export function missingServers(missing: readonly MissingPart[], consequence: string): Content {
  const next =
    missing.some(({ code }) => code === 'UNREACHABLE') &&
    markup` <span class="next">Next: run <code>flotilla cluster health</code> to find the cause.</span>`;
  return missing.length > 0 && markup`<p class="fault">${consequence}: ${missingText(missing)}.${next}</p>`;
}
