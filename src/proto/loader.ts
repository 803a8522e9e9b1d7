import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { ServiceDefinition } from '@grpc/grpc-js';
import { loadSync, type PackageDefinition } from '@grpc/proto-loader';
import { z } from 'zod';

import { assert } from '../errors/flotilla-error.ts';
import { EmbeddedTypes } from './embedded-types.ts';
import { isWhole, joinParts, type EmbeddedMessages } from '../bytes/embedded-parts.ts';
import { fieldLimits } from '../bytes/request-reader.ts';
import { checkFieldCount, type PartLimits, type Shape } from './field-count.ts';

/**
 * The package's root directory, which contains package.json. It is two levels above this file in the sources, and three levels
 * above it in the build output.
 */
export const repoRoot: string = findRoot(dirname(fileURLToPath(import.meta.url)));

/** Returns the path of a file or directory that is shipped with the package, for example `asset('proto')`. */
export function asset(path: string): string {
  return join(repoRoot, path);
}

/**
 * The options for loading .proto files. scripts/gen-proto.mjs reads the same options, so that the generated types match the
 * objects that are decoded at run time.
 */
const loaderOptions = z
  .strictObject({
    longs: z.literal('Number').transform(() => Number),
    enums: z.literal('String').transform(() => String),
    defaults: z.boolean(),
    oneofs: z.boolean(),
  })
  .parse(JSON.parse(readFileSync(asset('proto/loader-options.json'), 'utf8')));

/**
 * Loads a service definition, e.g. `loadService('flotilla/v1/admin.proto', 'flotilla.v1.Admin')`. It blocks, so call it only at
 * startup. 64-bit integers are decoded to numbers, so callers must check that they are safe integers.
 * @param limits the limits of the methods whose requests need more than `fieldLimits.request` fields
 */
export function loadService(
  file: string,
  service: string,
  limits: Readonly<Record<string, PartLimits>> = {},
): ServiceDefinition {
  const types = loadProto(file);
  const definition = types[service];
  assert(definition !== undefined && !('format' in definition), `${file} defines no service ${service}`);
  const embedded = new EmbeddedTypes(types);
  return Object.fromEntries(
    Object.entries(definition).map(([name, method]) => [
      name,
      {
        ...method,
        requestDeserialize: counting(
          joining(method.requestDeserialize, () => embedded.of(method.requestType.type)),
          () => embedded.shapeOf(method.requestType.type),
          limits[name] ?? { fields: fieldLimits.request, messages: fieldLimits.request },
        ),
        responseDeserialize: joining(method.responseDeserialize, () => embedded.of(method.responseType.type)),
      },
    ]),
  );
}

/** Parsing the files would dominate the startup of each further broker in a process, such as those of `fakeFlotilla`. */
const loaded = new Map<string, PackageDefinition>();

function loadProto(file: string): PackageDefinition {
  const types = loaded.get(file) ?? loadSync(file, { ...loaderOptions, includeDirs: [asset('proto')] });
  loaded.set(file, types);
  return types;
}

/**
 * Wraps a protobuf decoder so that multiple occurrences of a non-repeated message field are merged before decoding. The protobuf
 * specification requires the merge, but protobufjs does not implement it.
 */
function joining<T>(decode: (bytes: Buffer) => T, embeddedOf: () => EmbeddedMessages): (bytes: Buffer) => T {
  let embedded: EmbeddedMessages | undefined;
  return (bytes) => {
    embedded ??= embeddedOf();
    return decode(isWhole(bytes, embedded) ? bytes : joinParts(bytes, embedded));
  };
}

/** Wraps a decoder so that it refuses a request with too many fields. A small request needs no check. */
function counting<T>(
  decode: (bytes: Buffer) => T,
  shapeOf: () => Shape,
  limits: PartLimits,
): (bytes: Buffer) => T {
  let shape: Shape | undefined;
  return (bytes) => {
    if (bytes.length > limits.messages) checkFieldCount(bytes, (shape ??= shapeOf()), limits);
    return decode(bytes);
  };
}

function findRoot(start: string): string {
  for (let dir = start; ; dir = dirname(dir)) {
    const manifest = join(dir, 'package.json');
    if (existsSync(manifest) && isFlotilla(manifest)) return dir;
    assert(dir !== dirname(dir), `no package.json of flotilla above ${start}`);
  }
}

function isFlotilla(manifest: string): boolean {
  const content: unknown = JSON.parse(readFileSync(manifest, 'utf8'));
  return typeof content === 'object' && content !== null && 'name' in content && content.name === 'flotilla';
}
