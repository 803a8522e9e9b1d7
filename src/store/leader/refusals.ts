import { command } from '../../errors/command.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { refused, type Outcome, type Refusal } from '../../errors/outcome.ts';

export const notLeader: Outcome<never> = refused('NOT_LEADER', 'this broker no longer leads its group');
export const overloaded: Outcome<never> = refused(
  'OVERLOADED',
  'the leader has too many pending requests; retry later',
);

export const awaitingPages: Refusal = refused(
  'OVERLOADED',
  'the leader is reading delayed messages from its disk to detect duplicates; retry later with the same message id',
);

export const unreadablePages: Outcome<never> = refused(
  'OVERLOADED',
  'the leader cannot check the message for a duplicate, because delayed messages of its topic are damaged or their archive is unreachable; retry later with the same message id, and run `flotilla cluster health` if the error persists',
);

export const awaitingDiskSpace: Outcome<never> = refused(
  'OVERLOADED',
  'the leader is waiting for consumers or cleanup to free disk space; retry later',
);

export const noVersions: Outcome<never> = refused(
  'UNSUPPORTED',
  'this broker group does not use data format 3 yet, so it cannot sync settings from other groups',
);

export function noFormat(groupName: string, format: number): Outcome<never> {
  return refused('CHANGE_PENDING', `broker group ${groupName} does not use data format ${format} yet`);
}

/**
 * The refusal for a request about a message that is migrating to another broker group. The code NO_LEADER is retryable, so the
 * caller retries until the destination has the message.
 */
export const beingMigrated: Outcome<never> = refused(
  'NO_LEADER',
  'the message is being migrated to another broker group; retry later',
);

const writeQueueText = 'the write queue';

export function writeQueueFull(topic: string): Outcome<never> {
  return refused('OVERLOADED', `${writeQueueText} for topic ${topic} is full; retry later`);
}

export const expired: Outcome<never> = refused(
  'OVERLOADED',
  `${writeQueueText} did not reach the send before its deadline; retry later`,
);

/** Whether a working leader has refused a send because it has more sends than its log can take. */
export function isWriteQueueRefusal(outcome: Outcome<unknown>): boolean {
  return (
    outcome.kind === 'refused' && outcome.code === 'OVERLOADED' && outcome.message.startsWith(writeQueueText)
  );
}

export const diskFull: Outcome<never> = refused(
  'DISK_FULL',
  'the disk of the leader or of a required follower is almost full; run `flotilla cluster health` to see what fills it',
);

export const sliceMoved: Refusal = refused(
  'SLICE_MOVED',
  'the gateway and this broker group have different versions of the topic placement',
);

export const sendElsewhere: Refusal = refused(
  'SEND_ELSEWHERE',
  'the broker group redirected the message to another group that hosts the topic',
);

export function noTopic(name: string): Outcome<never> {
  return refused('TOPIC_NOT_FOUND', `topic ${name} does not exist`);
}

/** Whether the message of a `noTopic` refusal names this topic. Older gateways match the same text, so it must not change. */
export function namesMissingTopic(message: string, topic: string): boolean {
  return message.includes(`topic ${topic} `);
}

/** @param change what the topic cannot do, such as `be spread` */
export function pinnedTopic(name: string, change: string): Outcome<never> {
  return refused(
    'CHANGE_REFUSED',
    `topic ${name} cannot ${change}, because MQTT sessions and the state of AMQP and STOMP clients need a single queue in one broker group; delete the topic if these clients no longer use it`,
  );
}

export function lastOpen(name: string): Outcome<never> {
  const next = 'start another group, or reopen one with flotilla cluster undrain';
  return refused(
    'CHANGE_REFUSED',
    `broker group "${name}" is the last open group and cannot be drained, because no other broker group accepts new messages; ${next}`,
  );
}

export function unreadable(topic: string, error: unknown): Outcome<never> {
  const code = error instanceof FlotillaError ? error.code : 'INTERNAL';
  return refused(code, `cannot read topic ${topic}: ${toError(error).message}`);
}

export function readOnly(name: string): Outcome<never> {
  return refused(
    'TOPIC_FORBIDDEN',
    `the cluster is read-only, because no broker group is open; to accept messages again, run ${command`flotilla cluster undrain ${name}`}`,
  );
}
