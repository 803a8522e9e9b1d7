/** HTML in which all untrusted text is already escaped, so that it is safe to send to a browser. */
export class Markup {
  readonly text: string;

  /** @param text must already be escaped; prefer the `markup` template tag */
  constructor(text: string) {
    this.text = text;
  }
}

/** A value that can be interpolated into a `markup` template. Strings are HTML-escaped, and false and undefined render as nothing. */
export type Content = Markup | string | number | false | undefined | readonly Content[];

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** A template tag that builds HTML and escapes the interpolated values. The caller must put attribute values in quotes. */
export function markup(texts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  let text = texts[0] ?? '';
  for (const [at, value] of values.entries()) text += `${written(value)}${texts[at + 1] ?? ''}`;
  return new Markup(text);
}

function written(content: Content): string {
  if (content instanceof Markup) return content.text;
  if (content === undefined || content === false) return '';
  if (typeof content === 'object') return content.map(written).join('');
  return String(content).replaceAll(/[&<>"']/g, (sign) => entities[sign] ?? sign);
}
