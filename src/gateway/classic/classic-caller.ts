import type { Rights } from '../access/rights.ts';
import type { Origin } from '../audit/records.ts';
import type { GatewayState } from '../gateway-state.ts';
import { ClassicConsumer } from './consumer.ts';
import { ClassicLookups } from './lookups.ts';
import { ClassicMembers } from './members.ts';
import { ClassicProducer } from './producer.ts';
import { ClassicRetries } from './retries.ts';

/**
 * An authenticated classic client's access to one broker group. Classic clients choose the broker group and the queue themselves,
 * and most of their requests concern the broker group of the broker that receives them. All names are keys (see `names.ts`).
 */
export class ClassicCaller {
  readonly producer: ClassicProducer;
  readonly consumer: ClassicConsumer;
  readonly retries: ClassicRetries;
  readonly members: ClassicMembers;
  readonly lookups: ClassicLookups;

  constructor(state: GatewayState, rights: Rights, brokerGroup: string, origin: Origin) {
    this.producer = new ClassicProducer(state, rights, brokerGroup, origin);
    this.consumer = new ClassicConsumer(state, rights, brokerGroup);
    this.retries = new ClassicRetries(state, rights, brokerGroup);
    this.members = new ClassicMembers(state, rights, brokerGroup);
    this.lookups = new ClassicLookups(state.backend, rights, brokerGroup);
  }
}
