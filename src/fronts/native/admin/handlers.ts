import type { sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js';
import type { AdminMethodName, Encodable } from '../../../proto/admin-codec.ts';
import type { AdminDefinition } from '../../../proto/gen/flotilla/v1/Admin.ts';

/** One handler for each of the named Admin methods, with that method's request and response types. */
export type AdminHandlers<Names extends AdminMethodName = AdminMethodName> = {
  readonly [Name in Names]: (
    call: ServerUnaryCall<ReturnType<AdminDefinition[Name]['requestDeserialize']>, unknown>,
    respond: sendUnaryData<Encodable<Parameters<AdminDefinition[Name]['responseSerialize']>[0]>>,
  ) => void;
};
