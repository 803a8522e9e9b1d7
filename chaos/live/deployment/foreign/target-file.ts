import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { isMap, isScalar, LineCounter, parseDocument, type Document } from 'yaml';
import { z } from 'zod';
import { parseDuration } from '../../../../src/model/unit-syntax.ts';
import { FlotillaError } from '../../../../src/errors/flotilla-error.ts';
import { templateErrorOf } from './template.ts';

/** The faults that count as effective when the broker stops responding to status requests. */
export const silencingFaults = ['kill', 'stop', 'pause', 'isolate'] as const;

const command = z.string().superRefine((text, context) => {
  const problem = text.trim() === '' ? 'the command is empty' : templateErrorOf(text);
  if (problem !== undefined) context.addIssue({ code: 'custom', message: problem });
});
const address = z.string().regex(/^\S+:\d+$/u, 'expected HOST:PORT');
const duration = z.string().transform((text, context) => {
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0) return ms;
  context.addIssue({ code: 'custom', message: 'expected a duration such as 10s' });
  return z.NEVER;
});
const fault = z.strictObject({
  /** The command that injects the fault into one broker. */
  inject: command,
  /** The command that heals the fault. */
  heal: command,
  /** A command that exits with 0 while the fault is in effect. Without it, the fault never counts as effective. */
  check: command.optional(),
});
const faultName = z
  .string()
  .regex(/^[a-z][a-z0-9-]*$/u, 'a fault name may contain only lowercase letters, digits and -');

const targetFile = z
  .strictObject({
    namesrv: z.array(address).min(1).optional(),
    brokers: z
      .array(z.strictObject({ name: z.string(), address, host: z.string().optional() }))
      .min(1)
      .optional(),
    credentials: z.string().optional(),
    ca: z.string().optional(),
    timeout: duration.default(30_000),
    faults: z.record(faultName, fault),
  })
  .superRefine(({ namesrv, brokers, faults }, context) => {
    const refuse = (path: string[], message: string): void => {
      context.addIssue({ code: 'custom', path, message });
    };
    if ((namesrv === undefined) === (brokers === undefined)) refuse([], 'specify either namesrv or brokers');
    if (Object.keys(faults).length === 0) refuse(['faults'], 'at least one fault is needed');
    for (const name of silencingFaults) {
      if (faults[name]?.check !== undefined)
        refuse(
          ['faults', name, 'check'],
          `the harness measures ${name} itself: remove the check, or rename the fault`,
        );
    }
  });

/** An existing cluster and its fault commands. */
export interface TargetFile extends z.infer<typeof targetFile> {
  /** The directory of the target file, in which the commands run. */
  readonly folder: string;
}

export type FaultCommands = z.infer<typeof fault>;

/** @throws FlotillaError CONFIG_INVALID with one line per error */
export async function readTargetFile(path: string): Promise<TargetFile> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    throw new FlotillaError('CONFIG_INVALID', `cannot read ${path}`, { cause: error });
  }
  const folder = dirname(resolve(path));
  const { credentials, ca, ...rest } = parseTargetFile(text, path);
  return {
    ...rest,
    credentials: credentials === undefined ? undefined : resolve(folder, credentials),
    ca: ca === undefined ? undefined : resolve(folder, ca),
    folder,
  };
}

/**
 * @param origin the file name to use in error messages
 * @throws FlotillaError CONFIG_INVALID
 */
export function parseTargetFile(text: string, origin: string): z.infer<typeof targetFile> {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false });
  const [broken] = document.errors;
  if (broken !== undefined) {
    const { line } = lines.linePos(broken.pos[0]);
    throw new FlotillaError('CONFIG_INVALID', `${origin}:${line}: not YAML: ${broken.message}`);
  }
  const parsed = targetFile.safeParse(document.toJS() ?? {});
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.flatMap((issue) => {
    const extra = issue.code === 'unrecognized_keys' ? issue.keys : [];
    const places = extra.length === 0 ? [issue.path] : extra.map((key) => [...issue.path, key]);
    return places.map((at) => {
      const { line } = lines.linePos(offsetOf(document, at));
      const what = extra.length === 0 ? reasonOf(issue) : 'unknown key';
      return `${origin}:${line}: ${at.length === 0 ? '' : `${at.join('.')}: `}${what}`;
    });
  });
  throw new FlotillaError('CONFIG_INVALID', problems.join('\n'));
}

function reasonOf(issue: z.core.$ZodIssue): string {
  return issue.code === 'invalid_key' ? (issue.issues[0]?.message ?? issue.message) : issue.message;
}

/** Returns the text offset of the key, or of its nearest existing ancestor. */
function offsetOf(document: Document, path: readonly PropertyKey[]): number {
  for (let depth = path.length; depth > 0; depth--) {
    const parent = depth === 1 ? document.contents : document.getIn(path.slice(0, depth - 1), true);
    const key = path[depth - 1];
    const pair = isMap(parent)
      ? parent.items.find((item) => isScalar(item.key) && item.key.value === key)
      : undefined;
    if (pair !== undefined && isScalar(pair.key) && pair.key.range) return pair.key.range[0];
  }
  return document.range?.[0] ?? 0;
}
