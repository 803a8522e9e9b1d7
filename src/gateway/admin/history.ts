import { done, refused, type Outcome } from '../../errors/outcome.ts';
import { actions } from '../../model/identity/access.ts';
import { historyQueryProblem, type BrokerHistory, type HistoryQuery } from '../../model/history.ts';
import { authorize, type Rights } from '../access/rights.ts';
import { noReplica } from './local-replica.ts';

/** The history that this broker has recorded. */
export interface LocalHistory {
  read(query: HistoryQuery, rights: Rights): BrokerHistory | Promise<BrokerHistory>;
}

/** Returns this broker's part of a history, if the caller may see the requested topic or consumer group. */
export async function readHistory(
  history: LocalHistory | undefined,
  rights: Rights,
  query: HistoryQuery,
): Promise<Outcome<BrokerHistory>> {
  const { topic, group } = query;
  const fault = historyQueryProblem(query);
  if (fault !== undefined) return refused('INVALID_ARGUMENT', fault);
  const refusal =
    (topic === undefined ? undefined : authorize(rights, actions, 'topic', topic)) ??
    (group === undefined ? undefined : authorize(rights, ['sub', 'admin'], 'group', group));
  return refusal ?? (history === undefined ? noReplica : done(await history.read(query, rights)));
}
