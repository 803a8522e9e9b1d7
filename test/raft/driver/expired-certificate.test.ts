import test, { type ExecutionContext } from 'ava';
import { testAuthority, writeIdentity } from '../../../chaos/host/certificates.ts';
import { GrpcServer } from '../../../src/net/grpc-server.ts';
import { clientContext, TlsCredentials } from '../../../src/net/tls-credentials.ts';
import { TlsFiles } from '../../../src/net/tls-files.ts';
import { PeerLink } from '../../../src/raft/driver/transport/peer-link.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { Proxy } from '../../support/proxy.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { within } from '../../support/wait.ts';
import { peerAt } from './peer-wire.ts';

const authority = testAuthority();
const valid = [-1, 1] as const;
const expired = [-2, -1] as const;
const stepMs = 250;

interface Failing {
  readonly link: PeerLink;
  /** Replaces the link's own TLS context. */
  readonly renew: () => void;
  /** Advances the clock until the next attempt has failed, and returns how long that took. */
  readonly nextFailure: () => Promise<number>;
}

/** Returns a link whose handshakes fail, because the certificate of one side has expired. */
async function failing(t: ExecutionContext, side: 'own' | 'peer'): Promise<Failing> {
  const served = authority.issue('b', side === 'peer' ? expired : valid);
  const files = await TlsFiles.open({ paths: writeIdentity(tempDir(t), 'b', served, authority) });
  const tls = { files, required: true, clientCertificates: true };
  const server = await GrpcServer.listen('127.0.0.1:0', [], { tls });
  const proxy = await Proxy.listen(`127.0.0.1:${server.port}`);
  const own = { ...authority.issue('a', side === 'own' ? expired : valid), ca: authority.cert };
  let context = clientContext(own);
  let failures = 0;
  let dials = 0;
  const clock = new FakeClock();
  // Each attempt starts its liveness checks.
  const every = clock.every.bind(clock);
  clock.every = (ms, run) => {
    dials += 1;
    return every(ms, run);
  };
  const link = new PeerLink(
    {
      ...peerAt(proxy),
      credentials: new TlsCredentials(() => context),
      connections: { failed: () => (failures += 1), cleared: () => undefined },
      name: 'Control',
      format: () => 1,
      bufferedBytesMax: 0,
      echoEveryMs: 3_600_000,
      silentTurnsMax: 3,
    },
    { opened: () => true, broken: () => undefined, refused: () => undefined },
    clock,
  );
  t.teardown(async () => {
    link.close();
    files[Symbol.dispose]();
    for (const resource of [proxy, server]) await resource[Symbol.asyncDispose]();
  });
  await within(20_000, () => failures > 0, 'the first attempt fails');
  const nextFailure = async (): Promise<number> => {
    const [before, startMs] = [failures, clock.monotonicMs()];
    // The clock stands still during a probe, which has no timer on it, and during an attempt.
    const isWaiting = (): boolean => clock.pending > 0 && dials === before;
    const step = (): boolean => {
      while (isWaiting()) clock.advance(stepMs);
      return failures > before;
    };
    await within(20_000, step, 'the next attempt fails');
    return clock.monotonicMs() - startMs;
  };
  return { link, renew: () => (context = clientContext(own)), nextFailure };
}

for (const side of ['own', 'peer'] as const) {
  test(`a link backs off while the ${side} certificate is expired, until a renewal or a connection from the peer`, async (t) => {
    const { link, renew, nextFailure } = await failing(t, side);
    for (const endPause of [renew, (): void => link.peerConnected()]) {
      for (let attempt = 0; attempt < 7; attempt += 1) await nextFailure();
      const pauseMs = await nextFailure();
      t.true(pauseMs >= 8000 && pauseMs <= 9000, `${pauseMs} ms`);
      endPause();
      t.true((await nextFailure()) <= 1000);
    }
  });
}
