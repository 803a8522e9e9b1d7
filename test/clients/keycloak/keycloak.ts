/** Starts Keycloak with the realm in realm.json, and changes the realm's signing keys. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { freePort } from '../../support/free-port.ts';
import { eventually } from '../../support/wait.ts';
import { buildIfChanged } from '../classic/build.ts';

export const version = '26.5.6';
export const source = fileURLToPath(new URL('../../../../test/clients/keycloak', import.meta.url));
const home = join(source, '../../../.build/clients/keycloak-server');
const script = `
  mvn -q -B dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:${version}:tar.gz -DoutputDirectory="$OUTPUT" &&
  cd "$OUTPUT" && tar -xzf *.tar.gz --strip-components=1 && rm *.tar.gz`;
const startMs = 600_000;

export interface Keycloak extends AsyncDisposable {
  readonly issuer: string;
}

/** Keycloak keeps its data in memory, so each start imports the realm again. */
export async function startKeycloak(logDir: string): Promise<Keycloak> {
  assert(buildIfChanged({ output: home, inputs: [], script }), 'Keycloak could not be downloaded');
  mkdirSync(join(home, 'data/import'), { recursive: true });
  copyFileSync(join(source, 'realm.json'), join(home, 'data/import/prod-realm.json'));
  const port = await freePort();
  const logFile = join(logDir, 'keycloak.log');
  const log = openSync(logFile, 'w');
  const args = `start-dev --db dev-mem --http-host 127.0.0.1 --http-port ${port} --import-realm`.split(' ');
  const env = { ...process.env, JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1' };
  const server = spawn(join(home, 'bin/kc.sh'), args, { env, stdio: ['ignore', log, log] });
  closeSync(log);
  const exited = once(server, 'exit');
  const issuer = `http://127.0.0.1:${port}/realms/prod`;
  const stop = async (): Promise<void> => {
    server.kill();
    await exited;
  };
  const isReady = async (): Promise<boolean> => {
    assert(server.exitCode === null, `Keycloak has exited; see ${logFile}`);
    return (await fetch(issuer).catch(() => undefined))?.ok === true;
  };
  try {
    await eventually(startMs, isReady, 'Keycloak starts');
  } catch (error) {
    await stop();
    throw error;
  }
  return { issuer, [Symbol.asyncDispose]: stop };
}

const components = z.array(
  z.object({
    id: z.string(),
    providerId: z.string(),
    config: z.object({ priority: z.array(z.string()).optional() }),
  }),
);

/** Adds an RSA key with the highest priority, which makes Keycloak sign with it. */
export async function addSigningKey(issuer: string): Promise<void> {
  const priority = ((await signingKeys(issuer)).at(-1)?.priority ?? 0) + 1;
  await administer(issuer, 'POST', 'components', {
    name: `rsa-${priority}`,
    providerId: 'rsa-generated',
    providerType: 'org.keycloak.keys.KeyProvider',
    config: { priority: [String(priority)] },
  });
}

export async function removeOldSigningKeys(issuer: string): Promise<void> {
  for (const { id } of (await signingKeys(issuer)).slice(0, -1))
    await administer(issuer, 'DELETE', `components/${id}`);
}

/** Returns the providers of RSA signing keys, with the active one last. */
async function signingKeys(issuer: string): Promise<readonly { id: string; priority: number }[]> {
  const response = await administer(issuer, 'GET', 'components?type=org.keycloak.keys.KeyProvider');
  return components
    .parse(await response.json())
    .filter(({ providerId }) => providerId === 'rsa-generated')
    .map(({ id, config }) => ({ id, priority: Number(config.priority?.[0] ?? 0) }))
    .toSorted((a, b) => a.priority - b.priority);
}

async function administer(issuer: string, method: string, path: string, body?: object): Promise<Response> {
  const form = { grant_type: 'client_credentials', client_id: 'harness', client_secret: 'harness-secret' };
  const granted = await fetch(`${issuer}/protocol/openid-connect/token`, {
    method: 'POST',
    body: new URLSearchParams(form),
  });
  const { access_token: token } = z.object({ access_token: z.string() }).parse(await granted.json());
  const response = await fetch(`${issuer.replace('/realms/', '/admin/realms/')}/${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  });
  assert(response.ok, `Keycloak responded to ${method} ${path} with HTTP ${response.status}`);
  return response;
}
