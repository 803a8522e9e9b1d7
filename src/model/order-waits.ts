/** Why new messages of a FIFO topic wait after queues were added or moved, and what an operator can do. */
export const orderWaits = {
  'order.queue': {
    reason: 'queues were added or moved, and the consumers have not caught up with the earlier messages',
    advice: "let the consumers catch up, and check that each of the topic's broker groups has a leader",
  },
  'order.messageGroups': {
    reason: 'their message groups have unacknowledged messages from before queues were added or moved',
    advice:
      'fix the handler that fails or holds those messages, and retry or dead-letter them; all other message groups are delivered',
  },
} as const;

export type OrderWait = keyof typeof orderWaits;

export function isOrderWait(key: string): key is OrderWait {
  return Object.hasOwn(orderWaits, key);
}

/** Returns the wait that holds back the most. */
export function worstOrderWait(limits: readonly { readonly key: string }[]): OrderWait | undefined {
  return (['order.queue', 'order.messageGroups'] as const).find((wait) =>
    limits.some(({ key }) => key === wait),
  );
}
