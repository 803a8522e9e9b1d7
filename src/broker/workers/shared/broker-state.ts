import type { MemberMode } from '../../../model/members.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { BrokerState } from '../../client-service.ts';
import { method } from '../link/link.ts';
import { heartbeatMs, machineMs } from '../link/protocol.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

interface Snapshot {
  readonly mode: MemberMode;
  readonly isStandby: boolean;
  readonly isRetired: boolean;
  readonly isReady: boolean;
  /** The broker group's time minus `machineMs`, so that a jump of the system clock does not reach the workers. */
  readonly timeOffsetMs: number;
}

const showState = method<[snapshot: Snapshot]>('showState');

export function pushBrokerState(pool: Workers, state: BrokerState, clock: Clock): Disposable {
  const snapshot = (): Snapshot => ({
    mode: state.mode(),
    isStandby: state.isStandby(),
    isRetired: state.isRetired(),
    isReady: state.isReady(),
    timeOffsetMs: state.wallMs() - machineMs(),
  });
  pool.onStart(({ link }) => link.notify(showState, snapshot()));
  return clock.every(heartbeatMs, () => pool.notifyAll(showState, snapshot()));
}

export function followBrokerState(core: CoreLink): BrokerState {
  const timeOffsetMs = Date.now() - machineMs();
  let shown: Snapshot = { mode: 'open', isStandby: false, isRetired: false, isReady: false, timeOffsetMs };
  core.link.follow(showState, (newest) => void (shown = newest));
  const current = (): Snapshot => {
    core.catchUp();
    return shown;
  };
  return {
    mode: () => current().mode,
    isStandby: () => current().isStandby,
    isRetired: () => current().isRetired,
    isReady: () => current().isReady,
    wallMs: () => Math.round(current().timeOffsetMs + machineMs()),
  };
}
