import type { Settlement } from '../../destinations/contracts.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import { mandatory, type Described } from '../codec/values.ts';

export const accepted = encode.composite(descriptors.accepted);

export function inTransaction(id: Buffer, outcome: Buffer): Buffer {
  return encode.composite(descriptors.transactionalState, [encode.binary(id), outcome]);
}

/** Returns undefined if the delivery state is not transactional. */
export function transactionIdOf(state: Described | undefined): Buffer | undefined {
  return state?.code === descriptors.transactionalState ? mandatory(state.binary(0), 'txn-id') : undefined;
}

/** Returns undefined if the delivery state has no outcome. */
export function settlementOf(state: Described | undefined): Settlement | undefined {
  switch (state?.code) {
    case descriptors.accepted:
      return 'accepted';
    case descriptors.rejected:
      return rejectionOf(state.described(0));
    case descriptors.released:
      return 'released';
    case descriptors.modified: {
      const [hasFailed, isUndeliverableHere] = [state.flag(0), state.flag(1)];
      if (isUndeliverableHere) return 'rejected';
      return hasFailed ? 'failed' : 'released';
    }
    case descriptors.transactionalState:
      return settlementOf(state.described(1));
    default:
      return undefined;
  }
}

function rejectionOf(error: Described | undefined): Settlement {
  const parts = [error?.text(0) ?? '', error?.text(1) ?? ''].filter((part) => part !== '');
  return parts.length === 0 ? 'rejected' : { error: parts.join(': ') };
}
