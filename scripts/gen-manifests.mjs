// Generates the plain manifests in deploy/kubernetes from the Helm chart. It needs helm and `npm run build`.
// With `--check`, it writes nothing and exits with 1 if a file is out of date.
//
// The manifests use shorter names and labels than the chart. Installations depend on them, because Kubernetes cannot change
// a StatefulSet's selector, and because the names identify the volumes and the brokers.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { parseAllDocuments, visit } from 'yaml';
import { renderText, root } from '../dist/test/deploy/helm.js';

const rendered = renderText({ cluster: 'kubernetes', broker: { spread: { nodes: 'preferred' } } })
  // kustomization.yaml combines both configuration files in one ConfigMap, and sets the image's tag.
  .replaceAll(/configMap: \{ name: \S+ \}/g, 'configMap: { name: config }')
  .replaceAll(/image: .*/g, 'image: flotilla')
  // Servers resolve this name for their clients, so the short form works in any namespace.
  .replaceAll('flotilla-{group}-client.flotilla.svc', 'g0=broker-client')
  .replaceAll('flotilla-g0', 'broker')
  .replaceAll(/\bflotilla-/g, '');

function removeHelmMetadata(document) {
  document.deleteIn(['metadata', 'labels']);
  document.deleteIn(['metadata', 'annotations']);
  if (document.get('kind') === 'StatefulSet')
    document.deleteIn(['spec', 'template', 'metadata', 'annotations']);
  visit(document, {
    Map(_, map) {
      const component = map.get('app.kubernetes.io/component');
      if (component !== undefined) map.items = [document.createPair('app.kubernetes.io/name', component)];
    },
  });
}

const configFiles = { 'broker.yaml': 'broker.yaml', 'namesrv.yaml': 'namesrv-config.yaml' };
const files = new Map();
const add = (name, text) => files.set(name, [...(files.get(name) ?? []), text]);

for (const [, template, text] of rendered.matchAll(
  /^# Source: \S+\/(\S+)\n([\s\S]*?)(?=^---$|$(?![\s\S]))/gm,
)) {
  const [document] = parseAllDocuments(text);
  if (template === 'test.yaml') continue;
  if (document.get('kind') === 'ConfigMap') {
    for (const [name, content] of Object.entries(document.toJS().data)) add(configFiles[name], content);
  } else {
    removeHelmMetadata(document);
    add(template, document.toString({ lineWidth: 0 }));
  }
}

const header = '# Generated from deploy/helm/flotilla by `npm run gen:manifests`.\n';
for (const [name, documents] of files) {
  const path = join(root, 'deploy/kubernetes', name);
  const text = await format(header + documents.join('---\n'), {
    ...(await resolveConfig(path)),
    filepath: path,
  });
  if (!process.argv.includes('--check')) writeFileSync(path, text);
  else if (readFileSync(path, 'utf8') !== text) {
    console.error(`deploy/kubernetes/${name} differs from the chart: run npm run gen:manifests`);
    process.exitCode = 1;
  }
}
