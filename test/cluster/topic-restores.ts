import type { Flotilla } from '../../src/client/index.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { Run } from '../cli/flotilla.ts';

/** Returns bodies whose order as text is their order as numbers. */
export function numbers(count: number): string[] {
  return Array.from({ length: count }, (_, number) => String(number).padStart(5, '0'));
}

/** Returns the arguments of the command that undoes a deletion. */
export function printedCommand({ stderr }: Run): string {
  const command = /`flotilla (topic restore [^`]+)`/.exec(stderr)?.[1];
  assert(command !== undefined, stderr);
  return command;
}

export async function stored(client: Flotilla, topic: string): Promise<string[]> {
  const bodies: string[] = [];
  for await (const { body } of client.reader(topic)) bodies.push(body.toString().trim());
  return bodies.sort();
}

/** Receives all messages, acknowledges the chosen ones, and returns the others. */
export async function processOnly(
  client: Flotilla,
  topic: string,
  group: string,
  isChosen: (body: string) => boolean,
): Promise<string[]> {
  const bodies = await stored(client, topic);
  await using consumer = client.consumer(topic, { group });
  for (let seen = 0; seen < bodies.length;) {
    const messages = await consumer.receive();
    seen += messages.length;
    await Promise.all(
      messages.filter(({ body }) => isChosen(body.toString().trim())).map((one) => one.ack()),
    );
  }
  return bodies.filter((body) => !isChosen(body));
}

/** Processes messages until the consumer group has no lag, and returns them in the order of their delivery. */
export async function drain(client: Flotilla, topic: string, group: string): Promise<string[]> {
  const bodies: string[] = [];
  await using consumer = client.consumer(topic, { group });
  for (;;) {
    const messages = await consumer.receive({ waitMs: 100 });
    bodies.push(...messages.map(({ body }) => body.toString().trim()));
    await Promise.all(messages.map((message) => message.ack()));
    const isKnown = (await client.admin.groups()).some((known) => known.group === group);
    const queues = isKnown
      ? (await client.admin.group(group)).queues.filter((queue) => queue.topic === topic)
      : [];
    if (queues.length > 0 && queues.every(({ lag }) => lag === 0)) return bodies;
  }
}
