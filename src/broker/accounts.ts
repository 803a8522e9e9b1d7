import { accountsIn, type AccountSource } from '../gateway/access/account-source.ts';
import type { ClusterDirectory } from '../gateway/view/directory.ts';
import { dataFormats } from '../model/data-formats.ts';
import type { Replica } from './replica/replica.ts';

/**
 * Returns the users and devices of a broker's replica. The users are unavailable until the broker has applied a log entry and, in a
 * new broker group, until they have been fetched from the other broker groups.
 */
export function accountsOf(group: string, replica: Replica, directory: ClusterDirectory): AccountSource {
  function isSyncing(): boolean {
    // This broker group does not sync settings if it is the only one, or if its data format is too old for settings sync.
    const isAlone = replica.log.identity.format < dataFormats.spread || directory.view.groups.length <= 1;
    // A broker group adds itself to `brokerGroups` only after it has synced the settings from the other broker groups.
    return !isAlone && !replica.store.state.brokerGroups.has(group);
  }
  return accountsIn({
    isSyncing,
    devices: () => replica.store.state.devices,
    users() {
      const { store, leader } = replica;
      const { users } = store.state.access;
      const isPending = users.size === 0 && (isSyncing() || leader?.settingsSync.isComparing === true);
      return store.appliedIndex === 0 || isPending ? undefined : users;
    },
  });
}
