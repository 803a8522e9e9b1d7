import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import { clientEventLimits } from '../../../model/sessions/client-events.ts';
import type { SharedMember } from '../delivery/contracts.ts';

const ignore = (): void => undefined;

/** The events that wait for one subscription. The members of a shared subscription receive them in turn. */
export class EventQueue {
  readonly filter: string;
  readonly members = new Set<SharedMember>();
  readonly backlog: StoredMqttMessage[] = [];

  constructor(filter: string) {
    this.filter = filter;
  }

  /** Sends as many events as the members have room for. */
  flush(): void {
    const unsent = this.backlog.findIndex((message) => !this.#offer(message));
    this.backlog.splice(0, unsent < 0 ? Infinity : unsent);
  }

  /** Drops the oldest events beyond the limit, and returns their number. */
  trim(): number {
    return this.backlog.splice(0, this.backlog.length - clientEventLimits.events).length;
  }

  #offer(message: StoredMqttMessage): boolean {
    for (const member of this.members) {
      if (!member.hasRoom || !member.offer(message, ignore)) continue;
      if (this.members.delete(member)) this.members.add(member);
      return true;
    }
    return false;
  }
}
