import { expect, named } from '../arguments/expect.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { AdminClient } from './admin-client.ts';
import type { Admin } from './admin.ts';
import { groupPurge } from './arguments.ts';
import { discardDeadLetters, pendingQueues, purgeGroup } from './purge.ts';

type Call = <T>(options: CallOptions | undefined, use: (client: AdminClient) => Promise<T>) => Promise<T>;

/** Implements the methods of `admin` that discard a consumer group's messages. */
export function purgesOf(
  admin: { key(name: string): string },
  call: Call,
): { readonly [Name in 'purgeGroup' | 'discardDeadLetters']: Admin[Name] } {
  return {
    async purgeGroup(purge, options) {
      expect('purge', purge, groupPurge);
      const topic = purge.topic === undefined ? undefined : admin.key(purge.topic);
      return call(options, (client) =>
        purgeGroup(client, { ...purge, group: admin.key(purge.group), topic }),
      );
    },
    async discardDeadLetters(name, options) {
      expect('group', name, named('a consumer group'));
      const group = admin.key(name);
      return call(options, async (client) =>
        discardDeadLetters(client, group, await pendingQueues(client, group)),
      );
    },
  };
}
