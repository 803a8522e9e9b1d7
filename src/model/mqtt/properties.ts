import { isUtf8 } from 'node:buffer';

/** The identifiers of the MQTT 5 properties that a server forwards unchanged. */
const propertyId = {
  payloadFormat: 0x01,
  contentType: 0x03,
  responseTopic: 0x08,
  correlationData: 0x09,
  user: 0x26,
} as const;

interface NamedProperty {
  readonly id: number;
  /** The name of the corresponding Flotilla property. */
  readonly name: string;
  readonly encoding: 'utf8' | 'base64';
  readonly isValid: (text: string) => boolean;
}

const namedProperties: readonly NamedProperty[] = [
  { id: propertyId.contentType, name: 'contentType', encoding: 'utf8', isValid: () => true },
  {
    id: propertyId.responseTopic,
    name: 'responseTopic',
    encoding: 'utf8',
    isValid: (text) => /^[^+#]+$/.test(text),
  },
  {
    id: propertyId.correlationData,
    name: 'correlationData',
    encoding: 'base64',
    isValid: (text) => Buffer.from(text, 'base64').toString('base64') === text,
  },
];
const stringBytesMax = 0xffff;
/** The number of properties in one packet. */
export const propertiesMax = 1024;

/**
 * Converts encoded MQTT properties to Flotilla properties. If a name is repeated, its last value counts, and User Properties
 * come first. Returns undefined if the bytes are not well-formed properties that a server may forward.
 */
export function textProperties(encoded: Buffer): Map<string, string> | undefined {
  const texts = new Map<string, string>();
  const reader = new PropertyReader(encoded);
  const named: [string, string][] = [];
  let seen = 0;
  while (reader.startProperty()) {
    const id = reader.byte();
    if (id === propertyId.user) {
      texts.set(reader.string(), reader.string());
      continue;
    }
    if ((seen & (1 << id)) !== 0) return undefined;
    seen |= 1 << id;
    if (id === propertyId.payloadFormat && reader.byte() <= 1) continue;
    const property = namedProperties.find((known) => known.id === id);
    const text = property?.encoding === 'base64' ? reader.binary().toString('base64') : reader.string();
    if (property?.isValid(text) !== true) return undefined;
    named.push([property.name, text]);
  }
  for (const [name, text] of named) texts.set(name, text);
  return reader.isValid ? texts : undefined;
}

/**
 * Encodes Flotilla properties as MQTT properties. A value that is not valid for the MQTT property of its name becomes a User
 * Property. It omits the properties that MQTT cannot represent, which only classic producers can send.
 */
export function encodeTextProperties(texts: Readonly<Record<string, string>>): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of Object.entries(texts)) {
    if ([name, value].some((text) => text.includes('\0') || Buffer.byteLength(text) > stringBytesMax))
      continue;
    const property = namedProperties.find((known) => known.name === name && known.isValid(value));
    const values = property
      ? [Buffer.from(value, property.encoding)]
      : [Buffer.from(name), Buffer.from(value)];
    parts.push(Buffer.of(property?.id ?? propertyId.user));
    for (const bytes of values) parts.push(Buffer.of(bytes.length >>> 8, bytes.length & 0xff), bytes);
  }
  return Buffer.concat(parts);
}

class PropertyReader {
  readonly #bytes: Buffer;
  #at = 0;
  #count = 0;
  #hasValidText = true;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Returns false at the end of the bytes, or after `propertiesMax` properties. */
  startProperty(): boolean {
    return this.#at < this.#bytes.length && ++this.#count <= propertiesMax;
  }

  /** Whether all bytes were read as complete values, and all strings were well-formed. */
  get isValid(): boolean {
    return this.#hasValidText && this.#at === this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#at++] ?? 0;
  }

  string(): string {
    const bytes = this.binary();
    this.#hasValidText &&= isUtf8(bytes) && !bytes.includes(0);
    return bytes.toString();
  }

  binary(): Buffer {
    const length = this.byte() * 256 + this.byte();
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}
