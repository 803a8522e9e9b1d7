import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { resolveBrokerConfig } from '../../src/config/broker-config.ts';
import type { BrokerConfig } from '../../src/config/types.ts';
import { tempDir } from '../support/temp-dir.ts';
import { hasHelm, renderText } from './helm.ts';

export const helmTest = hasHelm ? test : test.skip;
const manifest = z.looseObject({ kind: z.string(), metadata: z.looseObject({ name: z.string() }) });

/** Kubernetes objects by `KIND/NAME`. */
type Objects = ReadonlyMap<string, z.infer<typeof manifest>>;

export function objectsIn(text: string): Objects {
  const objects = parseAllDocuments(text).map((document) => manifest.parse(document.toJS()));
  return new Map(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]));
}

export const render = (values: object, release?: string): Objects => objectsIn(renderText(values, release));

/** Resolves the configuration of a StatefulSet's first broker. */
export function brokerConfig(t: ExecutionContext, objects: Objects, set = 'flotilla-g0'): BrokerConfig {
  const data = z.object({ 'broker.yaml': z.string() }).parse(objects.get(`ConfigMap/${set}`)?.['data']);
  const file = join(tempDir(t), 'broker.yaml');
  writeFileSync(file, data['broker.yaml']);
  return resolveBrokerConfig({ file, env: { FLOTILLA_NAME: `${set}-0` } });
}

const named = z.array(z.looseObject({ name: z.string() }));
const container = z.looseObject({ args: z.array(z.string()), volumeMounts: named });
const template = z.object({
  metadata: z.unknown(),
  spec: z.looseObject({ containers: z.tuple([container]), volumes: named }),
});

/** Returns the pod template of a StatefulSet or a Job. */
export function podOf(objects: Objects, name: string): z.infer<typeof template> {
  return z.object({ spec: z.object({ template }) }).parse(objects.get(name)).spec.template;
}

/** Defines a test for each combination of values that the chart must refuse. */
export function refuses(mistakes: readonly (readonly [values: object, message: RegExp])[]): void {
  for (const [values, message] of mistakes)
    helmTest(`the chart refuses ${JSON.stringify(values)}`, (t) => {
      t.throws(() => renderText(values), { message });
    });
}
