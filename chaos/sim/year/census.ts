import { Session } from 'node:inspector';
import { z } from 'zod';
import { assert } from '../../../src/errors/flotilla-error.ts';

export interface Census {
  /** The size of the largest array, map or set under each field, by a name such as `TopicTable.#all`. */
  readonly sizes: ReadonlyMap<string, number>;
  /** The total size of all buffers and typed arrays. */
  readonly bufferBytes: number;
}

/**
 * Measures the collections that are reachable from `root` through fields, including private ones. Unlike the heap size, the result
 * is deterministic and names a leak. It omits what only closures and weak collections refer to.
 */
export function takeCensus(root: object, isExcluded: (value: object) => boolean): Census {
  using privateFields = new PrivateFields();
  const sizes = new Map<string, number>();
  const found = new Map<object, string>([[root, 'root']]);
  const add = (value: unknown, field: string): void => {
    if (typeof value === 'object' && value !== null && !found.has(value) && !isExcluded(value))
      found.set(value, field);
  };
  let bufferBytes = 0;
  for (const [value, field] of found) {
    if (ArrayBuffer.isView(value)) bufferBytes += value.byteLength;
    else if (isCollection(value)) {
      const items = [...value.values()];
      sizes.set(field, Math.max(sizes.get(field) ?? 0, items.length));
      for (const item of [...items, ...value.keys()]) add(item, `${field}[]`);
    } else {
      const owner = classOf(value);
      for (const [key, item] of [...publicFields(value), ...privateFields.of(value)])
        add(item, `${owner ?? field}.${key}`);
    }
  }
  return { sizes, bufferBytes };
}

/** Returns undefined for a plain object. */
export function classOf(value: object): string | undefined {
  const prototype = Reflect.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype ? undefined : prototype.constructor.name;
}

function isCollection(value: object): value is unknown[] | Set<unknown> | Map<unknown, unknown> {
  return Array.isArray(value) || value instanceof Set || value instanceof Map;
}

type Field = readonly [name: string, value: unknown];

/** Does not call getters. */
function publicFields(value: object): readonly Field[] {
  return Object.entries(Object.getOwnPropertyDescriptors(value)).map(([key, field]): Field => [
    key,
    field.value,
  ]);
}

const remoteObject = z.object({ type: z.string(), objectId: z.string().optional() });
const evaluated = z.object({ result: remoteObject });
const properties = z.object({
  privateProperties: z.array(z.object({ name: z.string(), value: remoteObject.optional() })).default([]),
});

/** Reads private fields through the thread's own inspector, which responds synchronously and opens no port. */
class PrivateFields implements Disposable {
  readonly #session = new Session();
  /** Passes objects to and from the inspector, which refers to them by id. */
  readonly #exchange: unknown[] = [];
  readonly #exchangeId: string | undefined;

  constructor() {
    this.#session.connect();
    Reflect.set(globalThis, 'censusExchange', this.#exchange);
    this.#exchangeId = evaluated.parse(
      this.#post('Runtime.evaluate', { expression: 'censusExchange' }),
    ).result.objectId;
    Reflect.deleteProperty(globalThis, 'censusExchange');
  }

  /** Returns the private fields whose values are objects. */
  of(instance: object): readonly Field[] {
    if (classOf(instance) === undefined) return [];
    this.#exchange.push(instance);
    const { objectId } = evaluated.parse(this.#callOnExchange('pop', [])).result;
    const fields = properties
      .parse(this.#post('Runtime.getProperties', { objectId, ownProperties: true }))
      .privateProperties.filter(({ value }) => value?.type === 'object' && value.objectId !== undefined);
    if (fields.length > 0)
      this.#callOnExchange(
        'push',
        fields.map(({ value }) => ({ objectId: value?.objectId })),
      );
    return fields.map(({ name }) => [name, this.#exchange.shift()]);
  }

  [Symbol.dispose](): void {
    this.#session.disconnect();
  }

  #callOnExchange(method: 'pop' | 'push', args: readonly object[]): unknown {
    const functionDeclaration = `Array.prototype.${method}`;
    return this.#post('Runtime.callFunctionOn', {
      objectId: this.#exchangeId,
      functionDeclaration,
      arguments: args,
    });
  }

  #post(method: string, params: object): unknown {
    const response: { error?: Error | null; result?: unknown } = {};
    this.#session.post(method, params, (error, result) => Object.assign(response, { error, result }));
    assert(response.error === null, `the inspector failed to run ${method}: ${response.error?.message}`);
    return response.result;
  }
}
