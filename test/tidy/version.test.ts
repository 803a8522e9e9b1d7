import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { parse } from 'yaml';
import { sdkVersion } from '../../src/proto/sdk-version.ts';
import { readVersion } from '../../src/runtime/version.ts';
import { root } from './sources.ts';

const version = readVersion();
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

test('the SDK reports the version of the package', (t) => {
  t.is(sdkVersion, version);
});

test('the lockfile, the chart and the kustomization have the version of the package', (t) => {
  t.like(JSON.parse(read('package-lock.json')), { version, packages: { '': { version } } });
  t.like(parse(read('deploy/helm/flotilla/Chart.yaml')), { version, appVersion: version });
  t.like(parse(read('deploy/kubernetes/kustomization.yaml')), { images: [{ newTag: version }] });
});

test('image tags and tarball names in the docs and manifests have the version of the package', (t) => {
  const mention = /(?:\bflotilla(?:-client|-chart)?[:-]|newTag: )(\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?)/g;
  const files = ['docs', 'deploy']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) =>
        join(folder, file),
      ),
    )
    .filter((file) => /\.(md|ya?ml)$/.test(file));
  for (const file of ['README.md', ...files])
    for (const [text, found] of read(file).matchAll(mention)) t.is(found, version, `${file} names ${text}`);
});
