import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
export const logins: Readonly<Record<string, (cluster: LocalCluster, dir: string) => Promise<void>>> = {};
