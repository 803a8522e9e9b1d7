import type { WorkloadKind } from './workload.ts';
import { aging } from './aging/aging.ts';
import { amqp } from './amqp/amqp.ts';
import { classic } from './classic/classic.ts';
import { lagging } from './lagging.ts';
import { mixed } from './mixed/mixed.ts';
import { mqtt } from './mqtt/mqtt.ts';
import { official } from './official/official.ts';
import { plain } from './plain.ts';
import { sdk } from './sdk.ts';
import { tokens } from './tokens/tokens.ts';

export const workloads: readonly WorkloadKind[] = [
  mixed,
  plain,
  sdk,
  official,
  classic,
  mqtt,
  amqp,
  aging,
  lagging,
  tokens,
];
