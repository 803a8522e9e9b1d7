const harmless = /^[\w%+,./:=@-]+$/;

/** Template tag for a shell command. Each interpolated value is quoted so that it stays a single argument. */
export function command(texts: TemplateStringsArray, ...words: readonly string[]): string {
  return texts.map((text, at) => (at === 0 ? text : `${quoted(words[at - 1] ?? '')}${text}`)).join('');
}

/** Formats long options, each with a leading space. An option with an empty value is omitted. */
export function flags(options: readonly (readonly [name: string, value: string])[]): string {
  return options.map(([name, value]) => (value === '' ? '' : ` --${name} ${quoted(value)}`)).join('');
}

function quoted(word: string): string {
  return harmless.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
