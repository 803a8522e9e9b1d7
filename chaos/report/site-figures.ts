import type { Facts } from '../checks/facts.ts';
import { count } from '../../src/cli/shared/table.ts';
import { seconds } from './format.ts';
import { quantile } from './impact.ts';

/** The measurements of a run with two sites. The lists are in ascending order. */
export interface SiteFigures {
  readonly failoversMs: readonly number[];
  /** The number of acknowledged messages that the failovers lost. */
  readonly lost: number;
  /** Quantiles of the standby lag while the link between the sites had no fault. Undefined without samples. */
  readonly lagMs: { readonly median: number; readonly p99: number; readonly samples: number } | undefined;
}

export function siteFiguresOf({ failovers, recovery }: Facts): SiteFigures {
  const lags = recovery.safePoints.flatMap(({ lagMs }) => lagMs ?? []).sort((a, b) => a - b);
  const [median, p99] = [quantile(lags, 0.5), quantile(lags, 0.99)];
  return {
    failoversMs: failovers.map(({ failoverMs }) => Math.round(failoverMs)).sort((a, b) => a - b),
    lost: failovers.flatMap(({ lostSends }) => lostSends.flatMap(({ values }) => values)).length,
    lagMs: median === undefined || p99 === undefined ? undefined : { median, p99, samples: lags.length },
  };
}

/** Returns the figures that apply to the run, each as a value and its label. */
export function describeSites({ failoversMs, lost, lagMs }: SiteFigures): (readonly [string, string])[] {
  const figures: (readonly [string, string])[] = [];
  const longest = failoversMs.at(-1);
  if (longest !== undefined)
    figures.push(
      [seconds(longest), 'longest site failover'],
      [count(lost), 'messages lost in site failovers'],
    );
  if (lagMs !== undefined) figures.push([`${count(Math.round(lagMs.p99))} ms`, 'standby lag, p99']);
  return figures;
}
