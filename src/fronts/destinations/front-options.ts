import type { Gateway, GatewayLogger } from '../../gateway/api.ts';
import type { ProtocolMetrics } from '../../metrics/protocols.ts';
import type { ListenOptions } from '../transport/listen.ts';
import type { Destinations } from './contracts.ts';

/** The options of a front that serves destinations. */
export interface DestinationFrontOptions {
  readonly gateway: Gateway;
  readonly destinations: Destinations;
  readonly listen: ListenOptions;
  readonly brokerName: string;
  readonly logger: GatewayLogger;
  readonly metrics: ProtocolMetrics;
}
