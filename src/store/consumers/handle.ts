/** The fields encoded in a receipt handle. */
export interface ReceiptHandle {
  readonly brokerGroup: string;
  readonly queueId: number;
  readonly offset: number;
  readonly generation: number;
  /** The wall clock time, in ms, after which the handle is invalid regardless of the message's state. */
  readonly deadlineMs: number;
}

const dot = 0x2e;
const radix = 36;
const digitsMax = 11;

/**
 * The prefix that all receipt handles of one broker group share. The module caches the most recently used prefix, because most
 * handles belong to the same broker group.
 */
interface Beginning {
  readonly brokerGroup: string;
  readonly text: string;
}

function beginningOf(brokerGroup: string): Beginning {
  return { brokerGroup, text: `1.${encodeURIComponent(brokerGroup).replaceAll('.', '%2E')}.` };
}

let last = beginningOf('');
/** The most recently formatted end of a handle. Messages that were leased together share it. */
let lastEnd = { generation: 0, deadlineMs: 0, text: '.0.0' };

/** Formats a handle as `1.<broker group>.<queue id>.<offset>.<generation>.<deadline>`, with numbers in base 36. */
export function formatHandle({
  brokerGroup,
  queueId,
  offset,
  generation,
  deadlineMs,
}: ReceiptHandle): string {
  if (last.brokerGroup !== brokerGroup) last = beginningOf(brokerGroup);
  if (lastEnd.generation !== generation || lastEnd.deadlineMs !== deadlineMs)
    lastEnd = {
      generation,
      deadlineMs,
      text: `.${generation.toString(radix)}.${deadlineMs.toString(radix)}`,
    };
  return `${last.text}${queueId.toString(radix)}.${offset.toString(radix)}${lastEnd.text}`;
}

/**
 * Parses a handle, or returns undefined if the text is not a valid version 1 handle. Never throws, because the text is client
 * input.
 */
export function parseHandle(text: string): ReceiptHandle | undefined {
  const isLast = text.startsWith(last.text);
  const brokerGroup = isLast ? last.brokerGroup : parseBrokerGroup(text);
  if (brokerGroup === undefined) return undefined;
  const numbers = parseNumbers(text, isLast ? last.text.length : text.indexOf('.', 2) + 1);
  if (numbers === undefined) return undefined;
  const [queueId = 0, offset = 0, generation = 0, deadlineMs = 0] = numbers;
  return { brokerGroup, queueId, offset, generation, deadlineMs };
}

function parseBrokerGroup(text: string): string | undefined {
  const end = text.indexOf('.', 2);
  if (!text.startsWith('1.') || end < 0) return undefined;
  try {
    return decodeURIComponent(text.slice(2, end));
  } catch {
    return undefined;
  }
}

/**
 * Parses the four base-36 numbers at the end of a receipt handle, starting at `text[start]`. The function uses a plain character
 * loop for speed, because it runs for every ack.
 */
function parseNumbers(text: string, start: number): number[] | undefined {
  const numbers: number[] = [];
  let value = 0;
  let digits = 0;
  for (let at = start; at <= text.length; at += 1) {
    const code = at === text.length ? dot : text.charCodeAt(at);
    if (code === dot) {
      if (digits === 0 || numbers.length === 4 || !Number.isSafeInteger(value)) return undefined;
      numbers.push(value);
      value = 0;
      digits = 0;
    } else {
      const digit = digitOf(code);
      digits += 1;
      if (digit < 0 || digits > digitsMax) return undefined;
      value = value * radix + digit;
    }
  }
  return numbers.length === 4 ? numbers : undefined;
}

/** Returns the value of a digit 0..9 or a..z, or -1 for any other character. */
function digitOf(code: number): number {
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  return code >= 0x61 && code <= 0x7a ? code - 0x61 + 10 : -1;
}
