import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { MqttClientEvent } from '../../model/sessions/client-events.ts';

/** Records a connect or disconnect in the log entry that opens or closes the session (data format 7). */
export interface ClientEventCommand extends Omit<MqttClientEvent, 'atMs'> {
  readonly kind: 'clientEvent';
  readonly topic: string;
}

export function writeClientEvent(writer: Writer, command: ClientEventCommand): void {
  const { topic, clientId, user, broker, address, reason, detail } = command;
  for (const text of [topic, clientId, user, broker, address, reason, detail]) writer.string(text);
}

export function readClientEvent(kind: ClientEventCommand['kind'], reader: Reader): ClientEventCommand {
  return {
    kind,
    topic: reader.string(),
    clientId: reader.string(),
    user: reader.string(),
    broker: reader.string(),
    address: reader.string(),
    reason: reader.string(),
    detail: reader.string(),
  };
}
