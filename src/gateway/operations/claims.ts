import { dataFormats } from '../../model/data-formats.ts';
import {
  claimActions,
  claimStates,
  readSubscription,
  writeSubscription,
  type Claim,
  type ClaimChange,
  type ClaimResult,
} from '../../model/sessions/claims.ts';
import type { RowName } from '../../model/sessions/listing.ts';
import { enumOf, optionalTail, struct, text, texts, varint } from './codecs.ts';
import type { Operation } from './operation.ts';

const subscriptionCodec = { write: writeSubscription, read: readSubscription };

export const findClaim: Operation<RowName, Claim | null> = {
  name: 'findClaim',
  code: 160,
  since: dataFormats.sessions,
  route: { to: 'topic', topic: ({ topic }) => topic },
  changes: false,
  request: struct({ topic: text, name: text }),
  result: optionalTail(struct<Claim>({ subscription: subscriptionCodec }), null),
  run: ({ sessions }, key, reply) => sessions.claims.find(key, reply),
};

export const changeClaim: Operation<ClaimChange, ClaimResult> = {
  name: 'changeClaim',
  code: 161,
  since: dataFormats.sessions,
  route: { to: 'topic', topic: ({ topic }) => topic },
  changes: true,
  request: struct({
    action: enumOf(claimActions),
    topic: text,
    name: text,
    user: text,
    holder: text,
    number: varint,
    expectedGroup: text,
    subscription: subscriptionCodec,
  }),
  result: struct({
    state: enumOf(claimStates),
    epoch: varint,
    holderRequests: varint,
    ended: texts,
    subscription: subscriptionCodec,
  }),
  extraBytes: ({ subscription }) => subscription?.selector.length ?? 0,
  run: ({ sessions }, change, reply) => sessions.claims.change(change, reply),
};

export const sweepClaims: Operation<string, readonly string[]> = {
  name: 'sweepClaims',
  code: 163,
  since: dataFormats.sessions,
  route: { to: 'topic', topic: (topic) => topic },
  changes: true,
  request: text,
  result: texts,
  run: ({ sessions }, topic, reply) => sessions.claims.sweep(topic, reply),
};
