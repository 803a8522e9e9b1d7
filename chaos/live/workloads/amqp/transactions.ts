import { outcomeOf, type Delivery } from '../../../../src/client/index.ts';
import type { RunRandom } from '../../../history/random.ts';
import type { AmqpConnection, Received } from './connection.ts';
import {
  bodyOf,
  newOutput,
  recordSend,
  topics,
  valueOf,
  type AmqpContext,
  type Output,
  type Result,
  type TransactionFields,
} from './context.ts';

const sdkTimeoutMs = 10_000;
const secondInvoicePercent = 20;

export type Intent = TransactionFields['intent'];

/** Received messages, and the means to acknowledge them in a transaction. */
export interface Inputs {
  readonly via: TransactionFields['via'];
  readonly values: readonly string[];
  readonly owner?: TransactionFields['owner'];
  /** Resolves with `refused` if the transaction was rolled back, whether or not the client intended that. */
  transact(outputs: readonly Output[], intent: Intent): Promise<Result>;
}

/** Runs and records a transaction that sends new messages to two topics. */
export async function runTransaction(
  context: AmqpContext,
  inputs: Inputs,
  { group, intent, random }: { readonly group: string; readonly intent: Intent; readonly random: RunRandom },
): Promise<Result> {
  const outputs = [
    topics.invoices,
    topics.events,
    ...(random.chance(secondInvoicePercent) ? [topics.invoices] : []),
  ].map((topic) => newOutput(context, topic));
  const process = context.recorder.process('t');
  const tx = { via: inputs.via, owner: inputs.owner, intent, outputs: outputs.map(({ value }) => value) };
  process.begin('transact', { g: group, v: [...inputs.values], tx });
  const sends = outputs.map((output) => recordSend(context, output));
  const result = await inputs.transact(outputs, intent);
  for (const record of sends) record(result);
  if (result.kind === 'done') process.ok({});
  else if (result.kind === 'refused') process.fail(result.reason);
  else process.info(result.reason);
  return result;
}

export function amqpInputs(connection: AmqpConnection, messages: readonly Received[]): Inputs {
  return {
    via: 'amqp',
    values: messages.map(({ value }) => value),
    async transact(outputs, intent) {
      const id = await connection.declare();
      if (id === undefined) return { kind: 'refused', reason: 'the transaction was not declared' };
      for (const message of messages) connection.accept(message, id);
      // The results are ignored, because the broker must refuse the commit after it has refused a send.
      await Promise.all(outputs.map((output) => connection.send(output, id)));
      if (intent === 'abandon') await connection.drop();
      if (!connection.isOpen) return { kind: 'refused', reason: 'the connection closed before the commit' };
      if (intent !== 'rollback') return connection.discharge(id, 'commit');
      await connection.discharge(id, 'rollback');
      return { kind: 'refused', reason: 'the client rolled the transaction back' };
    },
  };
}

/** The SDK's atomic step is a single request, so it always commits. */
export function sdkInput(message: Delivery): Inputs {
  return {
    via: 'sdk',
    values: [valueOf(message.body.toString())],
    async transact(outputs) {
      const sends = outputs.map(({ topic, value }) => ({ topic, value: bodyOf(value) }));
      const outcome = await outcomeOf(message.ackAndSend(sends, { timeoutMs: sdkTimeoutMs }));
      if (outcome.kind === 'done') return { kind: 'done', broker: '' };
      return { kind: outcome.kind, reason: `SDK: ${outcome.error.code} ${outcome.error.message}` };
    },
  };
}
