// The part of a broker that serves clients. It runs in the broker's main process, and in each of its gateway workers.
import type { Logger } from 'pino';
import type { BrokerConfig } from '../config/types.ts';
import { ClientPort } from '../fronts/client-port.ts';
import type { BrokerStatistics } from '../fronts/front-host.ts';
import type { OpenFront } from '../fronts/fronts.ts';
import type { AccountSource } from '../gateway/access/account-source.ts';
import { DeviceAuthenticator } from '../gateway/access/device-authenticator.ts';
import type { Security } from '../gateway/access/security.ts';
import { auditOutput } from '../gateway/audit/audit-log.ts';
import type { Router } from '../gateway/forward/router.ts';
import type { LocalProcess } from '../gateway/gateway-state.ts';
import { Gateway } from '../gateway/gateway.ts';
import { ResourceStack } from '../lifecycle/resource-stack.ts';
import type { Refusals } from '../metrics/refusals.ts';
import type { RpcTimes } from '../metrics/rpc-times.ts';
import type { MemberMode } from '../model/members.ts';
import type { FrontDeps } from './mqtt.ts';
import { serveOptionalFronts } from './optional-fronts.ts';

/** What the gateway and the fronts must know about their broker's replica. */
export interface BrokerState {
  readonly mode: () => MemberMode;
  readonly isStandby: () => boolean;
  /** Whether the broker group has left the cluster. */
  readonly isRetired: () => boolean;
  readonly isReady: () => boolean;
  /** Returns the broker group's time. */
  readonly wallMs: () => number;
}

interface GatewayDeps {
  readonly router: Router;
  readonly security: Security;
  readonly accounts: AccountSource;
  readonly state: BrokerState;
  readonly refusals: Refusals;
  readonly logger: Logger;
  readonly auditLogger: Logger;
  readonly local: LocalProcess;
}

export interface BrokerGateway {
  readonly gateway: Gateway;
  readonly authenticator: ReturnType<Security['authenticator']>;
  readonly subjects: ReturnType<Security['subjects']>;
}

export function createGateway(config: BrokerConfig, deps: GatewayDeps): BrokerGateway {
  const { router, security, accounts, state, logger } = deps;
  const { secrets } = security;
  const authenticator = security.authenticator(accounts.users);
  const subjects = security.subjects(accounts.users, config.sabotage);
  const gateway = new Gateway({
    ...state,
    backend: router,
    authenticator,
    subjects,
    devices: secrets && new DeviceAuthenticator(router.clock, accounts, secrets, logger),
    logger,
    audit: auditOutput(config.name, deps.auditLogger),
    refusals: deps.refusals,
    quotas: config.quotas,
    delayMsMax: () => config.maxDelayMs,
    local: { secrets, diagnostics: () => security.diagnostics(authenticator), ...deps.local },
  });
  return { gateway, authenticator, subjects };
}

interface ServeDeps extends Omit<FrontDeps, 'tls'> {
  /** The wire protocols of the client port. */
  readonly fronts: readonly OpenFront[];
  readonly security: Security;
  readonly state: BrokerState;
  readonly statistics: BrokerStatistics;
  readonly rpcTimes: RpcTimes;
}

/** Disposing it saves sessions and finishes the requests in flight, so it needs a working gateway. It may be disposed more than once. */
export interface ServedFronts extends AsyncDisposable {
  readonly clientPort: ClientPort;
  /** Whether some clients would fail until their next route refresh if the broker stopped now. */
  hasPinnedClients(): boolean;
}

/** Opens the client port and the optional fronts. */
export async function serveFronts(running: () => BrokerConfig, deps: ServeDeps): Promise<ServedFronts> {
  const { gateway, security, statistics, rpcTimes, openPort } = deps;
  const config = running();
  const tls = security.clientPort;
  const host = {
    brokerName: config.name,
    brokerGroup: config.group,
    classic: config.classic,
    statistics,
    hasTls: tls.files !== undefined,
    addresses: {
      listen: () => config.listen,
      servers: () => [...running().namesrv, ...config.members.map((member) => member.clientAddress)],
      configured: config.internalAddresses,
    },
    dialer: security.dialerOf(undefined),
    isReady: deps.state.isReady,
    rpcTimes,
  };
  const fronts = deps.fronts.map((open) => open(gateway, host));
  await using opening = new ResourceStack();
  const { clock } = gateway;
  const clientPort = await ClientPort.listen({
    clock,
    address: config.listen,
    tls,
    gateway,
    fronts,
    openPort,
  });
  opening.defer(() => clientPort.close());
  opening.use(await serveOptionalFronts(config, { ...deps, tls }));
  const stack = opening.move();
  return {
    clientPort,
    hasPinnedClients: () => fronts.some((front) => front.hasPinnedClients?.() === true),
    [Symbol.asyncDispose]: () => stack[Symbol.asyncDispose](),
  };
}
