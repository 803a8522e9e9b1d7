import { isDate } from 'node:util/types';
import type { ExecutionContext } from 'ava';
import * as sdk from '../../../src/client/index.ts';
import type { Flotilla } from '../../../src/client/index.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

/** The values that a parameter accepts. All others must be refused. */
type Validator = (value: unknown) => boolean;

/** A parameter, or a property of one. */
interface Parameter {
  readonly what: string;
  readonly give: (value: unknown) => unknown;
  readonly takes: Validator;
}

const isText: Validator = (value) => typeof value === 'string';
const isName: Validator = (value) => typeof value === 'string' && value !== '';
/** `||` separates tags. A single `|` is a typo, and so is a list without a tag. */
const isTags: Validator = (value) =>
  typeof value === 'string' && !value.replaceAll('||', '').includes('|') && !/^\s*\|[\s|]*$/.test(value);
const isBytes: Validator = (value) => value instanceof Uint8Array;
const isFlag: Validator = (value) => typeof value === 'boolean';
const isFunction: Validator = (value) => typeof value === 'function';
const isObject: Validator = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
const isAbsent: Validator = (value) => value === undefined;
const isNothing: Validator = () => false;
const isTime: Validator = (value) => typeof value === 'number' && value >= 0 && value < 2 ** 31;
const isNonNegativeInteger: Validator = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const isList: Validator = (value) => Array.isArray(value);
const any =
  (...all: readonly Validator[]): Validator =>
  (value) =>
    all.some((takes) => takes(value));

/** Calls a method with what its types forbid. */
function call(target: object, path: string, ...args: readonly unknown[]): unknown {
  let [owner, member]: [object, unknown] = [target, target];
  for (const name of path.split('.')) {
    if (typeof member === 'object' && member !== null) owner = member;
    member = Reflect.get(owner, name);
  }
  if (typeof member !== 'function') throw new Error(`there is no ${path}`);
  return Reflect.apply(member, owner, [...args]);
}

/** @param before what comes before the parameter; `rest` names the properties of its object */
function parameters(
  target: object,
  path: string,
  {
    before = [],
    takes,
    rest = {},
    others = {},
  }: {
    readonly before?: readonly unknown[];
    readonly takes: Validator;
    readonly rest?: Readonly<Record<string, Validator>>;
    readonly others?: object;
  },
): readonly Parameter[] {
  const at = before.length + 1;
  const whole = {
    what: `${path}, parameter ${at}`,
    give: (value: unknown) => call(target, path, ...before, value),
    takes,
  };
  const parts = Object.entries(rest).map(([name, part]) => ({
    what: `${path}, ${name}`,
    give: (value: unknown) => call(target, path, ...before, { ...others, [name]: value }),
    takes: part,
  }));
  return [whole, ...parts];
}

const absentOr = (takes: Validator): Validator => any(isAbsent, takes);
const callRest = { timeoutMs: absentOr(isTime), signal: absentOr(isNothing) };
const messageRest = {
  id: absentOr(isName),
  tag: absentOr(isText),
  keys: absentOr(isList),
  properties: absentOr(isObject),
  messageGroup: absentOr(isName),
  delayMs: absentOr((value) => typeof value === 'number' && value >= 0),
  deliverAt: absentOr(isDate),
  priority: absentOr(isNonNegativeInteger),
};
const options = absentOr(isObject);
const topic = any(isName, isObject);

function ofProducer(flotilla: Flotilla): readonly Parameter[] {
  const of = (path: string, rest: Parameters<typeof parameters>[2]): readonly Parameter[] =>
    parameters(flotilla, path, rest);
  return [
    ...of('send', { takes: topic }),
    ...of('send', { before: ['orders'], takes: any(isText, isBytes) }),
    ...of('send', { before: ['orders', 'x'], takes: options, rest: { ...messageRest, ...callRest } }),
    ...of('sendBatch', { takes: topic }),
    ...of('sendBatch', { before: ['orders'], takes: isList }),
    ...of('sendBatch', { before: ['orders', []], takes: options, rest: callRest }),
    ...of('sendAll', { takes: topic }),
    ...of('sendAll', { before: ['orders'], takes: (value) => isObject(value) || isList(value) }),
    ...of('sendAll', {
      before: ['orders', []],
      takes: options,
      rest: { ...callRest, each: absentOr(isFunction) },
    }),
    ...of('post', { takes: topic }),
    ...of('post', { before: ['orders'], takes: any(isText, isBytes) }),
    ...of('post', { before: ['orders', 'x'], takes: options, rest: messageRest }),
    ...of('room', { takes: options, rest: callRest }),
    ...of('recall', { takes: isObject, rest: { recallHandle: isText }, others: { topic: 'reminders' } }),
    ...of('transactions', { takes: topic }),
    ...of('transactions', { before: ['payments'], takes: isFunction }),
    ...of('close', { takes: options, rest: { drainMs: absentOr(isTime) } }),
  ];
}

function ofConsumers(flotilla: Flotilla): readonly Parameter[] {
  const consumer = flotilla.consumer('orders', { group: 'picky' });
  const reader = flotilla.reader('orders');
  const filter = absentOr(any(isTags, isObject));
  return [
    ...parameters(flotilla, 'consumer', { takes: topic }),
    ...parameters(flotilla, 'consumer', {
      before: ['orders'],
      takes: isObject,
      rest: {
        filter,
        concurrency: absentOr(isNonNegativeInteger),
        prefetch: absentOr(isNonNegativeInteger),
        leaseMs: absentOr(isTime),
        unreadable: absentOr(isNothing),
        signal: absentOr(isNothing),
      },
      others: { group: 'picky' },
    }),
    ...parameters(flotilla, 'consumer', { before: ['orders'], takes: isObject, rest: { group: isName } }),
    ...parameters(consumer, 'run', { takes: isFunction }),
    ...parameters(consumer, 'receive', {
      takes: options,
      rest: { ...callRest, max: absentOr(isNonNegativeInteger), waitMs: absentOr(isTime) },
    }),
    ...parameters(consumer, 'close', { takes: options, rest: { drainMs: absentOr(isTime) } }),
    ...parameters(flotilla, 'reader', { takes: topic }),
    ...parameters(flotilla, 'reader', {
      before: ['orders'],
      takes: options,
      rest: {
        filter,
        from: absentOr(any(isList, isDate)),
        follow: absentOr(isFlag),
        progress: absentOr(isNothing),
        ...callRest,
      },
    }),
    ...parameters(reader, 'pull', { takes: isNothing }),
    ...parameters(reader, 'pull', {
      before: [{ queueId: 0, offset: 0 }],
      takes: options,
      rest: { ...callRest, max: absentOr(isNonNegativeInteger), waitMs: absentOr(isTime) },
    }),
  ];
}

function ofAdmin({ admin }: Flotilla): readonly Parameter[] {
  const named =
    'deleteTopic topic group deleteGroup forgetBrokerGroup brokerGroups.drain brokerGroups.undrain brokerGroups.decommission broker message messageTrace members.promote members.remove members.drain members.undrain users.delete users.evict'.split(
      ' ',
    );
  const without = 'topics groups balance cluster health members.list members.transferLeader users.list'.split(
    ' ',
  );
  const rule = { effect: 'allow', resource: 'topic', match: 'exact', name: 'a' };
  const ofTopic = {
    type: absentOr(isNothing),
    queues: absentOr(isNonNegativeInteger),
    permission: absentOr(isNothing),
    unconsumed: absentOr(isNothing),
    maxSendRate: absentOr(isNonNegativeInteger),
    maxSendBytes: absentOr(isNonNegativeInteger),
    index: absentOr(isNothing),
  };
  return [
    ...named.flatMap((path) => [
      ...parameters(admin, path, { takes: isName }),
      ...parameters(admin, path, { before: ['nobody'], takes: options, rest: callRest }),
    ]),
    ...without.flatMap((path) => parameters(admin, path, { takes: options, rest: callRest })),
    ...['createTopic', 'updateTopic'].flatMap((path) => [
      ...parameters(admin, path, { takes: isNothing, rest: { name: isName } }),
      ...parameters(admin, path, { takes: isNothing, rest: ofTopic, others: { name: 'a' } }),
    ]),
    ...parameters(admin, 'createTopic', {
      takes: isNothing,
      rest: { brokerGroups: absentOr(any(isNonNegativeInteger, isList)) },
      others: { name: 'a' },
    }),
    ...parameters(admin, 'spreadTopic', {
      takes: isNothing,
      rest: { name: isName, brokerGroups: any(isNonNegativeInteger, isList), dryRun: absentOr(isFlag) },
      others: { name: 'a', brokerGroups: 'all' },
    }),
    ...parameters(admin, 'messages', {
      takes: isNothing,
      rest: {
        id: absentOr(isText),
        from: absentOr(isDate),
        max: absentOr(isNonNegativeInteger),
        after: absentOr(isText),
      },
      others: { topic: 'a' },
    }),
    ...parameters(admin, 'updateGroup', {
      takes: isNothing,
      rest: {
        maxAttempts: absentOr(isNonNegativeInteger),
        retry: absentOr((value) => Array.isArray(value) && value.length > 0),
        consumeFrom: absentOr(isNothing),
      },
      others: { group: 'a' },
    }),
    ...parameters(admin, 'resetGroup', {
      takes: isNothing,
      rest: { to: any(isList, isDate), create: absentOr(isFlag), dryRun: absentOr(isFlag) },
      others: { group: 'a', topic: 'orders' },
    }),
    ...parameters(admin, 'deadLetters', { takes: absentOr(isName) }),
    ...parameters(admin, 'redrive', {
      takes: isNothing,
      rest: {
        max: absentOr(isNonNegativeInteger),
        perSecond: absentOr(isNonNegativeInteger),
        to: absentOr(isName),
        dryRun: absentOr(isFlag),
      },
      others: { group: 'a' },
    }),
    ...parameters(admin, 'members.add', {
      takes: isNothing,
      rest: { address: isName },
      others: { name: 'a' },
    }),
    ...parameters(admin, 'members.finalizeUpgrade', { takes: isNonNegativeInteger }),
    ...parameters(admin, 'users.set', {
      takes: isNothing,
      rest: { secretKey: absentOr(isText), administrator: absentOr(isFlag), enabled: absentOr(isFlag) },
      others: { name: 'a' },
    }),
    ...parameters(admin, 'users.setRule', { takes: isName }),
    ...parameters(admin, 'users.setRule', {
      before: ['a'],
      takes: isNothing,
      rest: { actions: isList },
      others: rule,
    }),
    ...parameters(admin, 'users.deleteRule', { before: ['a'], takes: isNothing }),
  ];
}

function ofFunctions(): readonly Parameter[] {
  return [
    ...parameters(sdk, 'connect', {
      takes: any(isAbsent, isText, isObject),
      rest: {
        addresses: any(isAbsent, isText, isList),
        credentials: any(isAbsent, isFunction),
        tls: any(isAbsent, isFlag, isObject),
        namespace: absentOr(isText),
        wait: absentOr(isFlag),
        bufferBytes: absentOr(isNonNegativeInteger),
        hooks: absentOr(isObject),
        ...callRest,
      },
    }),
    ...parameters(sdk, 'topic', { takes: isNothing }),
    ...parameters(sdk, 'topic', { before: ['orders'], takes: isNothing }),
    ...parameters(sdk, 'json', { takes: isAbsent }),
    ...parameters(sdk, 'fileProgress', { takes: isName }),
  ];
}

const odd: readonly unknown[] = [
  undefined,
  null,
  true,
  0,
  -1,
  1.5,
  NaN,
  Infinity,
  10n,
  '',
  'text',
  [],
  {},
  Symbol('odd'),
  () => 1,
  new Date(NaN),
];
const values = fc.oneof(fc.constantFrom<unknown>(...odd), fc.anything({ withBigInt: true, withDate: true }));

/** Checks that any invalid argument from a JavaScript caller causes a clear error and has no effect. */
export async function refusesWrongArguments(t: ExecutionContext, flotilla: Flotilla): Promise<void> {
  t.log(`seed ${seed}`);
  const all = [...ofProducer(flotilla), ...ofConsumers(flotilla), ...ofAdmin(flotilla), ...ofFunctions()];
  for (const { what, give, takes } of all) {
    const refuses = fc.asyncProperty(
      values.filter((value) => !takes(value)),
      async (value) => {
        const error = await errorOf(() => give(value));
        return sdk.FlotillaError.is(error, 'INVALID_ARGUMENT') && error.outcome === 'refused';
      },
    );
    const examples = odd.filter((value) => !takes(value)).map((value): [unknown] => [value]);
    await t.notThrowsAsync(async () => fc.assert(refuses, { seed, numRuns: 40, examples }), what);
  }
}

async function errorOf(work: () => unknown): Promise<unknown> {
  try {
    await work();
    return undefined;
  } catch (error) {
    return error;
  }
}
