/** fast-check with the run's seed. */
import { configureGlobal } from 'fast-check';
import { seed } from './seed.ts';

configureGlobal({ seed });

export * from 'fast-check';
