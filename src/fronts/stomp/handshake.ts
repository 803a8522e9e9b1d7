import type { KeepAlive } from '../transport/wire.ts';
import { encodeFrame, invalid, versions, type Head, type Version } from './frame.ts';
import { limits } from './limits.ts';

/** The contents of a CONNECT frame, with the version and the heartbeat intervals negotiated. */
export interface Handshake {
  readonly version: Version;
  readonly login: string | undefined;
  readonly passcode: string | undefined;
  readonly clientId: string | undefined;
  readonly keepAlive: KeepAlive;
}

const heartbeat = Buffer.from('\n');
/** The number of heartbeat intervals after which a silent client is disconnected. */
export const silentIntervals = 2;

/** @throws FrameError */
export function negotiate({ headers }: Head): Handshake {
  const offered = (headers.get('accept-version') ?? '1.0').split(',').map((one) => one.trim());
  const version =
    versions.findLast((one) => offered.includes(one)) ??
    invalid(`accept-version must include one of ${versions.join(', ')}`);
  const read = (name: string): string | undefined => {
    const value = version === '1.0' ? headers.get(name)?.trim() : headers.get(name);
    return value === '' ? undefined : value;
  };
  const keepAlive = parseHeartbeat(version === '1.0' ? undefined : read('heart-beat'));
  return {
    version,
    login: read('login'),
    passcode: read('passcode'),
    clientId: read('client-id'),
    keepAlive,
  };
}

function parseHeartbeat(header = '0,0'): KeepAlive {
  if (!/^ *\d{1,10} *, *\d{1,10} *$/.test(header))
    invalid('the header heart-beat must be two intervals in milliseconds, such as 10000,10000');
  const [clientMs = 0, serverMs = 0] = header
    .split(',')
    .map(Number)
    .map((ms) => (ms === 0 ? 0 : Math.max(ms, limits.minHeartbeatMs)));
  return { timeoutMs: silentIntervals * clientMs, intervalMs: serverMs, heartbeat };
}

export function encodeConnected({ version, keepAlive }: Handshake, session: string): Buffer[] {
  return encodeFrame(version, 'CONNECTED', [
    ['version', version],
    ['session', session],
    ['server', 'Flotilla'],
    ['heart-beat', `${keepAlive.intervalMs},${keepAlive.timeoutMs / silentIntervals}`],
  ]);
}
