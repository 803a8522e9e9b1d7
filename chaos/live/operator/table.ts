import type { Round } from '../round.ts';
import { decommissionHost } from '../rounds/decommission-host.ts';
import { drainGroup } from '../rounds/drain-group.ts';
import { siteSwitchAndBack } from '../rounds/site-rounds.ts';
import { spreadTopic } from '../rounds/spread-topic.ts';
import { changeRules, importDevices, rotateSecret } from './access.ts';
import { backUp } from './backups.ts';
import { deleteRetained, deleteSessions, disconnectClients } from './clients.ts';
import {
  deadLetters,
  extraGroup,
  limitGroup,
  pauseGroup,
  replayAndPrune,
  waitingRetries,
} from './consumer-groups.ts';
import { drainBroker, finalizeUpgrade, readmitStandby, readmitVoter, replaceDisk } from './members.ts';
import { setQuota } from './quotas.ts';
import { applyAndExport } from './resource-files.ts';
import { stuckMessages } from './stuck-messages.ts';
import { balance, benchmark, restoreTopic, topicLifecycle, updateLiveTopic } from './topics.ts';

/** The operator's rounds. test/chaos/operator.test.ts requires a round or an exclusion for every command. */
export const operatorRounds: readonly Round[] = [
  topicLifecycle,
  updateLiveTopic,
  restoreTopic,
  benchmark,
  extraGroup,
  replayAndPrune,
  pauseGroup,
  limitGroup,
  deadLetters,
  waitingRetries,
  stuckMessages,
  deleteSessions,
  deleteRetained,
  disconnectClients,
  rotateSecret,
  changeRules,
  importDevices,
  setQuota,
  applyAndExport,
  backUp,
  finalizeUpgrade,
  drainBroker,
  readmitVoter,
  readmitStandby,
  replaceDisk,
  balance,
  siteSwitchAndBack,
  ...[spreadTopic, drainGroup, decommissionHost].map((round): Round => ({
    ...round,
    requires: ['two-groups'],
  })),
];
