import { key } from './key.ts';
import { bytes } from './quantity.ts';
import { formatBytes } from './units.ts';

export const memoryKeys = {
  'memory.budgetBytes': key(bytes('32MiB', '1TiB', '512MiB').optional(), {
    type: 'size',
    scope: 'broker',
    about:
      "Memory for the messages that the clients of all protocols are sending and receiving. At the limit, clients are slowed down or refused. Default: a quarter of the container's memory limit or the machine's memory, between 64MiB and 512MiB.",
    show: (size) => (size === undefined ? '' : formatBytes(size)),
  }),
} as const;
