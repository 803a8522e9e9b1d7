import { dataFormats } from '../../model/data-formats.ts';
import type { SendRequest } from '../../store/api.ts';
import type { Codec } from './operation.ts';

export type SendTimeout = Pick<SendRequest, 'timeoutMs' | 'holdMs'>;

/** Two empty strings, with which no send starts, because topic names are never empty. */
const marker = Buffer.of(0, 0);

/**
 * Adds the timeout to a send's codec, unless the leader is too old to read it. It is a duration, so the brokers' clocks need not
 * agree.
 */
export function withTimeout<T extends SendTimeout>(codec: Codec<T>): Codec<T> {
  return {
    write(writer, request, format = dataFormats.first) {
      const { timeoutMs, holdMs = 0 } = request;
      if (timeoutMs !== undefined && format >= dataFormats.sendTimeouts)
        writer.raw(marker).varint(timeoutMs).varint(holdMs);
      codec.write(writer, request, format);
    },
    read(reader, brokerGroup) {
      if (!reader.accept(marker)) return codec.read(reader, brokerGroup);
      const timeout = { timeoutMs: reader.varint(), holdMs: reader.varint() || undefined };
      return Object.assign(codec.read(reader, brokerGroup), timeout);
    },
  };
}

/** Returns the timeout for a retry that starts `elapsedMs` after the first attempt. */
export function timeoutAfter({ timeoutMs, holdMs }: SendTimeout, elapsedMs: number): SendTimeout {
  if (timeoutMs === undefined) return {};
  return {
    timeoutMs: Math.max(0, Math.ceil(timeoutMs - elapsedMs)),
    holdMs: holdMs === undefined ? undefined : Math.max(1, Math.ceil(holdMs - elapsedMs)),
  };
}
