// Needs real processes, because it runs the recipes with their frameworks.
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { startLocalCluster } from '../../src/testing/index.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const tools = [
  '@nestjs/common@11.2.14',
  '@nestjs/core@11.2.14',
  '@nestjs/testing@11.2.14',
  '@opentelemetry/api@1.9.1',
  '@types/jest@30.0.0',
  '@types/node@20.19.43',
  'esbuild@0.28.2',
  'jest@30.5.2',
  'reflect-metadata@0.2.2',
  'ts-jest@29.4.15',
  'typescript@5.9.3',
  'vitest@4.1.12',
];

/** Runs a shell script and returns everything that it printed. Rejects if one of its commands fails. */
async function shell(cwd: string, script: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const options = { cwd, env: { ...process.env, NO_COLOR: '1', ...env }, timeout: 300_000 };
  const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', script], options);
  return stdout + stderr;
}

/** Writes the listings of a section to a new project, and returns the project with the section's commands. */
function extract(parent: string, heading: string): { project: string; commands: string } {
  const page = readFileSync(join(root, 'docs/sdk-recipes.md'), 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const project = mkdtempSync(join(parent, 'recipe-'));
  writeFileSync(join(project, 'package.json'), '{}');
  for (const [, name = '', code = ''] of section.matchAll(/^```\w+\n\/\/ (\S+)\n(.*?)^```/gms)) {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), code);
  }
  const [, commands = ''] = /^```sh\n(.*?)^```/ms.exec(section) ?? [];
  return { project, commands };
}

function recipeTests(): void {
  const temp = mkdtempSync(join(tmpdir(), 'flotilla-recipes-'));
  /** Holds the `node_modules` that the projects below it share. */
  const home = join(temp, 'home');

  test.before(async () => {
    mkdirSync(home);
    writeFileSync(join(home, 'package.json'), '{}');
    await shell(root, 'npm pack --silent --pack-destination "$TO"; node scripts/pack-client.mjs "$TO"', {
      TO: home,
    });
    await shell(home, `npm install --no-audit --no-fund --prefer-offline ./*.tgz ${tools.join(' ')}`);
  });
  test.after.always(() => rmSync(temp, { recursive: true, force: true }));

  test.serial('the Jest recipe passes, and Jest exits by itself', async (t) => {
    const { project, commands } = extract(home, 'Jest');
    const output = await shell(project, commands);
    t.regex(output, /Tests: +2 passed, 2 total/);
    t.notRegex(output, /did not exit/);
  });

  test.serial('Jest loads and mocks the client package', async (t) => {
    const { project } = extract(home, 'CommonJS');
    const program = `
      const sdk = require('flotilla-client');
      const { startLocalCluster } = require('flotilla/testing');
      test('sends', async () => {
        const cluster = await startLocalCluster({ brokers: 1, topics: ['orders'] });
        const connect = jest.spyOn(sdk, 'connect');
        const flotilla = await sdk.connect({ addresses: cluster.addresses });
        await flotilla.send('orders', new Uint8Array([1]));
        await flotilla.close();
        await cluster.stop();
        expect(connect).toHaveBeenCalledTimes(1);
      }, 60_000);`;
    writeFileSync(join(project, 'client.test.js'), program);
    t.regex(await shell(project, 'npx jest'), /Tests: +1 passed, 1 total/);
  });

  test.serial("Jest's sandbox has the effects that the recipe lists", async (t) => {
    const { project } = extract(home, 'CommonJS');
    const program = `
      const { trace } = require('@opentelemetry/api');
      const { connect, FlotillaError } = require('flotilla');
      const { openTelemetry } = require('flotilla/opentelemetry');
      const { fakeFlotilla } = require('flotilla/testing');
      test('environment', async () => {
        process.env.FLOTILLA_NAMESRV = 'not-an-address';
        await (await connect({ wait: false })).close();
      });
      test('errors', async () => {
        const error = await connect('not-an-address').catch((thrown) => thrown);
        expect([FlotillaError.is(error), error instanceof Error]).toEqual([true, false]);
      });
      test('tracer provider', async () => {
        const getTracer = jest.fn();
        trace.setGlobalTracerProvider({ getTracer });
        const flotilla = await fakeFlotilla({ topics: ['orders'], telemetry: openTelemetry() });
        await flotilla.send('orders', 'hello');
        await flotilla.close();
        expect(getTracer).not.toHaveBeenCalled();
      }, 60_000);`;
    writeFileSync(join(project, 'sandbox.test.js'), program);
    // The client must not use its default address, at which a developer's own cluster may be running.
    await using cluster = await startLocalCluster({ brokers: 1 });
    const output = await shell(project, 'npx jest', { FLOTILLA_NAMESRV: cluster.addresses.join() });
    t.regex(output, /Tests: +3 passed, 3 total/);
  });

  test.serial('the Vitest recipe passes', async (t) => {
    const { project, commands } = extract(home, 'Vitest');
    t.regex(await shell(project, commands), /Tests +1 passed \(1\)/);
  });

  test.serial('the NestJS recipe compiles and passes, also with nodenext', async (t) => {
    const { project, commands } = extract(home, 'NestJS');
    t.regex(await shell(project, commands), /Tests: +1 passed, 1 total/);
    await t.notThrowsAsync(shell(project, 'npx tsc --module nodenext'));
  });

  test.serial(
    'on SIGTERM, a NestJS handler finishes before the provider that it uses is destroyed',
    async (t) => {
      const { project } = extract(home, 'NestJS');
      const program = `
      const { setTimeout } = require('node:timers/promises');
      const { OrdersService } = require('./dist/orders');
      OrdersService.prototype.onModuleDestroy = () => console.log('step: destroyed');
      OrdersService.prototype.bill = async () => {
        process.kill(process.pid, 'SIGTERM');
        await setTimeout(500);
        console.log('step: billed');
        return 'invoice';
      };
      require('./dist/main');`;
      writeFileSync(join(project, 'stop.js'), program);
      await using cluster = await startLocalCluster({ brokers: 1, topics: ['orders', 'invoices'] });
      await using flotilla = await connect({ addresses: cluster.addresses });
      await flotilla.send('orders', 'hello');
      const output = await shell(project, 'npx tsc --noCheck; node stop.js || echo "step: exit $?"', {
        FLOTILLA_NAMESRV: cluster.addresses.join(),
      });
      t.deepEqual(output.match(/(?<=step: ).*/g), ['billed', 'destroyed', 'exit 143']);
      const values: string[] = [];
      for await (const { value } of flotilla.reader('invoices')) values.push(value.toString());
      t.deepEqual(values, ['invoice']);
    },
  );

  test.serial('both bundles of the esbuild recipe run without node_modules', async (t) => {
    const { project, commands } = extract(home, 'esbuild');
    await shell(project, commands);
    const deployed = join(temp, 'deployed');
    cpSync(join(project, 'dist'), deployed, { recursive: true });
    await using cluster = await startLocalCluster({ brokers: 1, topics: ['orders'] });
    await shell(deployed, 'node main.cjs; node main.mjs', { FLOTILLA_NAMESRV: cluster.addresses.join() });
    await using flotilla = await connect({ addresses: cluster.addresses });
    const values: string[] = [];
    for await (const { value } of flotilla.reader('orders')) values.push(value.toString());
    t.deepEqual(values, ['hello', 'hello']);
  });
}

if (process.env['FLOTILLA_RECIPES'] === undefined)
  test.skip('the recipes of docs/sdk-recipes.md (opt-in: npm run test:recipes)', () => undefined);
else recipeTests();
