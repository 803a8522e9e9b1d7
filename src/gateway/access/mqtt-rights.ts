import { rulesAllow, type AccessRule, type Action } from '../../model/identity/access.ts';
import { parseShared } from '../../model/mqtt/names.ts';
import { expandRule } from '../../model/mqtt/rule-names.ts';
import type { Rights } from './rights.ts';
import { sessionOwner } from '../../model/identity/devices.ts';

const noRules: readonly AccessRule[] = [];
/** Every user with an MQTT allow rule also has this one, because a Mosquitto bridge cannot connect without it (S59). */
const bridgeStateRule: AccessRule = {
  effect: 'allow',
  resource: 'mqtt',
  match: 'exact',
  name: '$SYS/broker/connection/${clientId}/state',
  actions: ['pub'],
};

/** What one MQTT client may do. Every check uses the user's current rules, so a change also affects open connections. */
export class MqttRights {
  readonly #login: Rights;
  readonly #rights: Rights;
  readonly #clientId: string;
  /** The rules from which `#expanded` was computed. Changing a user replaces the array. */
  #source = noRules;
  #expanded = noRules;
  /** The total length of the rules that the latest check used, which bounds the cost of a check. */
  ruleChars = 0;

  constructor(rights: Rights, clientId: string) {
    this.#login = rights;
    this.#rights = rights.lasting ?? rights;
    this.#clientId = clientId;
  }

  /** The user's access key, `USER/NAME` for a device or a subject, or '' if authentication is disabled. */
  get user(): string {
    return sessionOwner(this.#rights.user, this.#rights.device ?? this.#rights.subject?.name);
  }

  /**
   * Whether the client's token or certificate has lapsed. The other checks ignore its expiry, because the front drops a message that
   * they deny, whereas the client must receive it after reconnecting.
   */
  get hasLapsed(): boolean {
    return this.#login.lapse !== undefined;
  }

  mayPublish(name: string): boolean {
    return this.#may('pub', name);
  }

  /**
   * Whether a valid topic filter, which may be shared, lies inside an allow rule and not inside a deny rule. It may still overlap
   * a deny rule, so the front must call `mayReceive` for each delivery.
   */
  maySubscribe(filter: string): boolean {
    return this.#may('sub', parseShared(filter)?.filter ?? filter);
  }

  mayReceive(name: string): boolean {
    return this.#may('sub', name);
  }

  #may(action: Action, name: string): boolean {
    if (this.#rights.administrator) return true;
    const { rules = noRules, user, device, subject } = this.#rights;
    if (rules !== this.#source) {
      const values = { clientId: this.#clientId, user: device ?? user, subject: device ?? subject?.name };
      this.#source = rules;
      const mqttRules = rules.filter(({ resource }) => resource === 'mqtt');
      if (mqttRules.some(({ effect }) => effect === 'allow')) mqttRules.push(bridgeStateRule);
      this.#expanded = mqttRules.flatMap((rule) => expandRule(rule, values) ?? []);
      this.ruleChars = this.#expanded.reduce((sum, rule) => sum + rule.name.length, 0);
    }
    return rulesAllow(this.#expanded, action, 'mqtt', name);
  }
}
