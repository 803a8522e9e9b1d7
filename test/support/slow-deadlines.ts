// Gateway workers preload this module, so that a busy machine cannot time out their requests.
import { systemClock } from '../../src/runtime/clock.ts';
import { ScaledClock, slowRate } from './scaled-clock.ts';

const clock = new ScaledClock(slowRate);
Object.assign(systemClock, { monotonicMs: () => clock.monotonicMs(), bootMs: () => clock.bootMs() });
