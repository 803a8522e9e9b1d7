/** The maximum number of characters of a message body that a page shows. A page with several MiB of text would be slow. */
const charactersMax = 100_000;
const previewMax = 80;
const bytesPerLine = 16;

export interface ShownBody {
  readonly kind: 'JSON' | 'text' | 'binary';
  readonly text: string;
  /** The start of the body on a single line, for the list of search results. */
  readonly preview: string;
}

/** Formats a message body for display: JSON is indented, other text is unchanged, and binary data becomes a hex dump. */
export function bodyOf(body: Buffer): ShownBody {
  const text = textOf(body);
  if (text === undefined) {
    const hex = hexOf(body);
    return { kind: 'binary', text: cut(hex), preview: body.subarray(0, previewMax / 2).toString('hex') };
  }
  const json = indented(text);
  const line = text.slice(0, previewMax).replaceAll(/\s+/g, ' ');
  const preview = text.length > previewMax ? `${line}…` : line;
  return { kind: json === undefined ? 'text' : 'JSON', text: cut(json ?? text), preview };
}

function textOf(body: Buffer): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(body);
    return /[^\P{Cc}\t\n\r]/u.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Matches the tokens of valid JSON text. */
export const jsonTokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/** Returns the text as indented JSON, or undefined if the text is too long or is not a JSON object or array. */
function indented(text: string): string | undefined {
  const isShort = text.length <= charactersMax;
  return isShort && /^\s*[[{]/.test(text) && isJson(text) ? laidOut(text) : undefined;
}

/** Indents JSON text token by token. `JSON.parse` followed by `JSON.stringify` would round large numbers. */
function laidOut(json: string): string {
  let depth = 0;
  let [written, before] = ['', ''];
  for (const [token] of json.matchAll(jsonTokens)) {
    const isEnd = '}]'.includes(token);
    const isFirst = '{['.includes(before);
    if (isEnd) depth -= 1;
    if (isEnd ? !isFirst : isFirst || before === ',') written += `\n${'  '.repeat(depth)}`;
    else if (before === ':') written += ' ';
    written += token;
    if ('{['.includes(token)) depth += 1;
    before = token;
  }
  return written.trimStart();
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function hexOf(body: Buffer): string {
  const lines: string[] = [];
  for (let at = 0; at < body.length && at < charactersMax / 4; at += bytesPerLine) {
    const part = body.subarray(at, at + bytesPerLine);
    const digits = part.toString('hex').replaceAll(/(..)/g, '$1 ');
    const signs = part.toString('latin1').replaceAll(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${digits.padEnd(3 * bytesPerLine)} ${signs}`);
  }
  return lines.join('\n');
}

function cut(text: string): string {
  return text.length > charactersMax
    ? `${text.slice(0, charactersMax)}\n… truncated; use the command below to see the full body`
    : text;
}
