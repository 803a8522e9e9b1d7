import { envName } from '../../src/config/layers.ts';

/** The environment variable that sets a broker's number of gateway workers. */
export const workersVariable: string = envName('gateway.workers');
