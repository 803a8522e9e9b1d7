import { expect, named, whole } from '../arguments/expect.ts';
import type { MemberOptions, Members } from './types/cluster.ts';
import * as rules from './arguments.ts';
import type { BrokerGroupClient } from './broker-group.ts';

type CallGroup = <T>(
  options: MemberOptions | undefined,
  use: (group: BrokerGroupClient) => Promise<T>,
) => Promise<T>;

/** Implements `admin.members`. */
export function membersOf(call: CallGroup): Members {
  return {
    list: (options) => call(options, (group) => group.members()),
    add: async (broker, options) => {
      expect('broker', broker, rules.newMember);
      return call(options, (group) => group.add(broker));
    },
    promote: async (name, options) => {
      expect('name', name, named('a broker'));
      return call(options, (group) => group.promote(name));
    },
    remove: async (name, options) => {
      expect('name', name, named('a broker'));
      return call(options, (group) => group.remove(name, { force: options?.force === true }));
    },
    transferLeader: (options) => call(options, (group) => group.transferLeader(options?.to)),
    drain: async (name, options) => {
      expect('name', name, named('a broker'));
      return call(options, (group) => group.setMode(name, options?.turnAway === true ? 'closed' : 'drained'));
    },
    undrain: async (name, options) => {
      expect('name', name, named('a broker'));
      return call(options, (group) => group.setMode(name, 'open'));
    },
    finalizeUpgrade: async (format, options) => {
      expect('format', format, whole(1));
      return call(options, (group) => group.finalizeUpgrade(format));
    },
  };
}
