/** Matches bidirectional text controls, and control characters other than tabs and line endings. */
const unsafe = /(?![\t\n]|\r\n)[\p{Cc}\u202A-\u202E\u2066-\u2069]/gu;

/**
 * Escapes control characters, so that the text is safe to print on a terminal. Uses JSON escape sequences, so JSON output stays
 * valid.
 */
function escapeControls(text: string): string {
  return text.replaceAll(unsafe, escapeChar);
}

/** Escapes control characters and line breaks, so that a text that a client chose cannot look like another row, even in a file. */
export function escapeLine(text: string): string {
  return escapeControls(text).replaceAll(/[\t\r\n\u2028\u2029]/g, escapeChar);
}

function escapeChar(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Escapes control characters if the stream is a terminal. Text for pipes and files is returned unchanged. */
export function safeFor(stream: { readonly isTTY?: boolean }, text: string): string {
  return stream.isTTY === true ? escapeControls(text) : text;
}
