export interface CallHeaders {
  /**
   * The complete value of the `authorization` header, or '' if it is absent. This value contains commas, so the `header` method
   * would truncate it.
   */
  readonly authorization: string;
  /** Returns a header's value, or '' if the header is absent. If there are several comma-separated values, returns only the first. */
  header(name: string): string;
}

export interface Metadata {
  get(name: string): (string | Buffer)[];
}

export function headersOf(metadata: Metadata): CallHeaders {
  return {
    authorization: wholeHeader(metadata, 'authorization'),
    header: (name) => firstPart(wholeHeader(metadata, name)),
  };
}

/** Returns the value of a header, or '' if it is absent or binary. */
export function wholeHeader(metadata: Metadata, name: string): string {
  const [value] = metadata.get(name);
  return typeof value === 'string' ? value : '';
}

/**
 * Returns the first value of a comma-separated header such as `a, b`. Some clients send every header twice when they retry a
 * call, and the values arrive joined.
 */
export function firstPart(value: string): string {
  const comma = value.indexOf(',');
  return (comma === -1 ? value : value.slice(0, comma)).trim();
}
