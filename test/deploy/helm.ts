import { spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../..', import.meta.url));
const chart = join(root, 'deploy/helm/flotilla');
/** The search path for helm. It ends with a directory for a local installation. */
const toolPath = [process.env['PATH'], join(root, '.build/deploy/helm/bin')].join(delimiter);
const env = { ...process.env, PATH: toolPath };

export const hasHelm = spawnSync('helm', ['version'], { env }).status === 0;

/** Renders the chart in the namespace `flotilla`. @throws with Helm's message if it refuses */
export function renderText(values: object, release = 'flotilla'): string {
  const args = ['template', release, chart, '--namespace=flotilla', '--kube-version=1.34.0', '--values=-'];
  const input = JSON.stringify({ image: { repository: 'flotilla' }, ...values });
  const { status, stdout, stderr, error } = spawnSync('helm', args, { env, input, encoding: 'utf8' });
  if (status !== 0) throw new Error(`helm template failed: ${error?.message ?? stderr}`);
  return stdout;
}
