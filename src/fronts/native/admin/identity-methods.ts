import type { sendUnaryData } from '@grpc/grpc-js';
import { done } from '../../../errors/outcome.ts';
import type { Gateway } from '../../../gateway/api.ts';
import type { ListLoginProvidersResponse } from '../../../proto/gen/flotilla/v1/ListLoginProvidersResponse.ts';
import type { WhoAmIResponse } from '../../../proto/gen/flotilla/v1/WhoAmIResponse.ts';
import { unaryMethod } from '../unary-method.ts';
import type { AdminHandlers } from './handlers.ts';

export function identityMethods(gateway: Gateway): AdminHandlers<'WhoAmI' | 'ListLoginProviders'> {
  return {
    WhoAmI: unaryMethod<unknown, WhoAmIResponse>(gateway, (caller) => {
      const { user, subject } = caller;
      return done({
        method: subject?.method ?? (gateway.requiresCredentials ? 'secret' : 'none'),
        user,
        administrator: caller.administer().kind === 'done',
        ...(subject && { subject: subject.name, issuer: subject.issuer, expiresAtMs: subject.expiresAtMs }),
      });
    }),
    ListLoginProviders: (_call: unknown, respond: sendUnaryData<ListLoginProvidersResponse>) =>
      respond(null, { providers: [...gateway.loginProviders] }),
  };
}
