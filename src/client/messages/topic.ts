import {
  callback,
  expect,
  isObject,
  listOf,
  named,
  optional,
  shape,
  type Rule,
} from '../arguments/expect.ts';

/** Turns values into message bodies and back. Text stands for its UTF-8 bytes. */
export interface Codec<in In, out Out = In> {
  readonly encode: (value: In) => string | Uint8Array;
  readonly decode: (body: Buffer) => Out;
  /** If present, the client calls this instead of `encode`, and waits for a promise that it returns. */
  readonly encodeAsync?: ((value: In) => Plain | Promise<Plain>) | undefined;
  /** If present, the client calls this instead of `decode`, and waits for a promise that it returns. */
  readonly decodeAsync?: ((body: Buffer) => Out | Promise<Out>) | undefined;
}

/** How the bodies of a topic are decoded. */
export interface Decoder<out Out> {
  readonly sync: (body: Buffer) => Out;
  readonly async: Codec<never, Out>['decodeAsync'];
}

/** A topic with the type of its messages, which producers and consumers share. */
export interface Topic<in In, out Out> {
  readonly name: string;
  readonly codec: Codec<In, Out>;
}

/** What a topic without a codec takes. */
export type Plain = string | Uint8Array;

/** Where messages go: a topic, or its name for messages that are text or bytes. */
export type To<In> = string | Topic<In, unknown>;

/** Where messages come from: a topic, or its name for messages as bytes. */
export type Of<Out> = string | Topic<never, Out>;

const codecRule = shape<Codec<never, unknown>>({
  encode: callback,
  decode: callback,
  encodeAsync: optional(callback),
  decodeAsync: optional(callback),
});
const topicRule = shape<Topic<never, unknown>>({ name: named('a topic'), codec: codecRule });
/** What `To` and `Of` allow. */
export const topicOrName: Rule = (value) => (isObject(value) ? topicRule : named('a topic'))(value);

/** One topic, or a list of different ones. */
export const topicOrTopics: Rule = (value) => {
  if (!Array.isArray(value)) return topicOrName(value);
  const names = new Set(value.map((one: unknown) => (isObject(one) ? one['name'] : one)));
  const isDistinct = names.size > 0 && names.size === value.length;
  return (
    listOf(topicOrName)(value) ??
    (isDistinct ? undefined : ': expected at least one topic, and each only once')
  );
};

export function topic<In, Out>(name: string, codec: Codec<In, Out>): Topic<In, Out> {
  expect('name', name, named('a topic'));
  expect('codec', codec, codecRule);
  return { name, codec };
}

/** Name of a topic. */
export function nameOf(to: To<never>): string {
  return typeof to === 'string' ? to : to.name;
}

/** Reads the bodies of a topic; a topic without a codec has them as they are. */
export function decoderOf<Out>(from: Of<Out>): Decoder<Out>;
export function decoderOf(from: Of<unknown>): Decoder<unknown> {
  if (typeof from === 'string') return { sync: (body) => body, async: undefined };
  const { codec } = from;
  return { sync: (body) => codec.decode(body), async: codec.decodeAsync?.bind(codec) };
}
