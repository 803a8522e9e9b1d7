import type { Outcome } from '../../../errors/outcome.ts';
import type { MemberService } from '../../../gateway/admin/members.ts';
import type { CallLimits } from '../../../gateway/call-limits.ts';
import type {
  GroupMembers,
  MemberMode,
  RecoverOptions,
  RemoveOptions,
  Survivor,
} from '../../../model/members.ts';
import { method, type Link } from '../link/link.ts';
import { unknownIfFailed, type ReceiveLimits, type SendLimits, type SentLimits } from './core-calls.ts';

type Members = Outcome<GroupMembers>;

const calls = {
  members: method<[], Members>('members.list'),
  survivor: method<[RecoverOptions | undefined], Outcome<Survivor>>('members.survivor'),
  transferLeader: method<[SentLimits, string | undefined], Outcome<string>>('members.transferLeader'),
  add: method<[SentLimits, { name: string; address: string }], Members>('members.add'),
  promote: method<[SentLimits, string], Members>('members.promote'),
  remove: method<[SentLimits, string, RemoveOptions], Members>('members.remove'),
  setMode: method<[SentLimits, string, MemberMode], Members>('members.setMode'),
  finalizeUpgrade: method<[SentLimits, number], Members>('members.finalizeUpgrade'),
  recover: method<[SentLimits, RecoverOptions | undefined], Outcome<Survivor>>('members.recover'),
  acceptRollback: method<[SentLimits, string], Outcome<null>>('members.acceptRollback'),
};

export function serveMembers(link: Link, members: MemberService, within: ReceiveLimits): void {
  link.serve(calls.members, () => members.members());
  link.serve(calls.survivor, (options) => members.survivor(options));
  link.serve(calls.transferLeader, (sent, target) =>
    within(sent, (limits) => members.transferLeader(target, limits)),
  );
  link.serve(calls.add, (sent, member) => within(sent, (limits) => members.add(member, limits)));
  link.serve(calls.promote, (sent, name) => within(sent, (limits) => members.promote(name, limits)));
  link.serve(calls.remove, (sent, name, options) =>
    within(sent, (limits) => members.remove(name, options, limits)),
  );
  link.serve(calls.setMode, (sent, name, mode) =>
    within(sent, (limits) => members.setMode(name, mode, limits)),
  );
  link.serve(calls.finalizeUpgrade, (sent, format) =>
    within(sent, (limits) => members.finalizeUpgrade(format, limits)),
  );
  link.serve(calls.recover, (sent, options) => within(sent, (limits) => members.recover(limits, options)));
  link.serve(calls.acceptRollback, (sent, name) =>
    within(sent, (limits) => members.acceptRollback(name, limits)),
  );
}

export function coreMembers(link: Link, group: string, within: SendLimits): MemberService {
  const change = <T>(
    limits: CallLimits,
    call: (sent: SentLimits) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> => unknownIfFailed(within(limits, call));
  return {
    group,
    members: () => link.call(calls.members),
    survivor: (options) => link.call(calls.survivor, options),
    transferLeader: (target, limits) =>
      change(limits, (sent) => link.call(calls.transferLeader, sent, target)),
    add: (member, limits) => change(limits, (sent) => link.call(calls.add, sent, member)),
    promote: (name, limits) => change(limits, (sent) => link.call(calls.promote, sent, name)),
    remove: (name, options, limits) => change(limits, (sent) => link.call(calls.remove, sent, name, options)),
    setMode: (name, mode, limits) => change(limits, (sent) => link.call(calls.setMode, sent, name, mode)),
    finalizeUpgrade: (format, limits) =>
      change(limits, (sent) => link.call(calls.finalizeUpgrade, sent, format)),
    recover: (limits, options) => change(limits, (sent) => link.call(calls.recover, sent, options)),
    acceptRollback: (name, limits) => change(limits, (sent) => link.call(calls.acceptRollback, sent, name)),
  };
}
