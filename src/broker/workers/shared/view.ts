import type { RouterDeps } from '../../../gateway/forward/router.ts';
import type { ClusterDirectory } from '../../../gateway/view/directory.ts';
import { emptyView, settleGroup } from '../../../gateway/view/routes.ts';
import {
  applyTopicChanges,
  diffTopics,
  noTopics,
  type TopicChanges,
} from '../../../gateway/view/topic-table.ts';
import type { BrokerGroupInfo, ClusterView } from '../../../model/cluster.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

/** A cluster view in which each broker group has only the changes of its topics. */
interface ViewUpdate extends Omit<ClusterView, 'groups'> {
  readonly groups: readonly (Omit<BrokerGroupInfo, 'topics'> & { readonly topics: TopicChanges })[];
}

const changeView = method<[update: ViewUpdate]>('changeView');

export function pushView(pool: Workers, directory: Pick<ClusterDirectory, 'view' | 'onChange'>): Disposable {
  let pushed = directory.view;
  pool.onStart(({ link }) => link.notify(changeView, updateBetween(emptyView(pushed.clusterName), pushed)));
  const unsubscribe = directory.onChange((view) => {
    pool.notifyAll(changeView, updateBetween(pushed, view));
    pushed = view;
  });
  return { [Symbol.dispose]: unsubscribe };
}

export function followView(core: CoreLink, clusterName: string): Pick<RouterDeps, 'view' | 'onViewChange'> {
  let view = emptyView(clusterName);
  const listeners = new Set<() => void>();
  // A view may always lag, so it changes only between requests, when its listeners can run.
  core.link.serve(changeView, (update) => {
    const groups = update.groups.map((group) => {
      const known = groupOf(view, group.name);
      return settleGroup(known, {
        ...group,
        topics: applyTopicChanges(known?.topics ?? noTopics, group.topics),
      });
    });
    view = { ...update, groups };
    for (const listener of listeners) listener();
  });
  return {
    view: () => view,
    onViewChange(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

function updateBetween(before: ClusterView, after: ClusterView): ViewUpdate {
  const groups = after.groups.map((group) => ({
    ...group,
    topics: diffTopics(groupOf(before, group.name)?.topics ?? noTopics, group.topics),
  }));
  return { ...after, groups };
}

function groupOf({ groups }: ClusterView, name: string): BrokerGroupInfo | undefined {
  return groups.find((group) => group.name === name);
}
