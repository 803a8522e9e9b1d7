import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { root } from '../tidy/sources.ts';
import { promises } from './promises.ts';

/**
 * What proves a statement: a promise that runs after every storage event, a rule whose test docs/internals/rules.md names, or a
 * test file. Advice, definitions and links promise nothing.
 */
type Proof = keyof typeof promises | `${'R' | 'S' | 'I'}${number}` | `test/${string}` | 'no promise';

/** The sentences and table rows of docs/guarantees.md, by their first words. */
const proofs: Readonly<Record<string, Proof>> = {
  'A successful send is on the disks': 'durability',
  'Your application needs': 'no promise',
  'In the SDK': 'deduplication',
  'This page covers': 'no promise',
  'Topics across broker groups': 'no promise',
  'See testing': 'no promise',
  'Every write has one': 'no promise',
  'done:': 'durability',
  'refused:': 'refusal',
  'unknown:': 'test/client/consumer/ack-and-send.long.test.ts',
  'You can safely retry': 'deduplication',
  'Once an admin change': 'S121',
  'For each consumer group': 'test/chaos/sim/accounting.test.ts',
  'The broker counts every discard': 'S130',
  'A decommission moves': 'firstConsumer',
  "If one of a consumer group's filters": 'filters',
  'durability |': 'I21',
  'committed reads |': 'R41',
  'atomic sends |': 'refusal',
  'no gaps |': 'durability',
  'deduplication |': 'deduplication',
  'at-least-once delivery |': 'atLeastOnce',
  'bounded attempts |': 'boundedAttempts',
  'dead letters |': 'deadLetters',
  'delayed messages |': 'delays',
  'transactions |': 'transactions',
  'Only the SDK and RocketMQ gRPC': 'test/fronts/destinations/duplicate-ids.test.ts',
  "A classic consumer's own settings": 'test/fronts/remoting/consume.test.ts',
  'Retention keeps a message': 'durability',
  'A topic without a consumer group': 'test/cluster/retention.test.ts',
  'All messages in a message group': 'fifo',
  'The broker delivers a message only if': 'test/store/fifo-model.test.ts',
  'Other message groups are not': 'test/store/fifo-model.test.ts',
  'Order is preserved': 'fifo',
  'A failing message blocks': 'fifo',
  'An atomic commit': 'exactlyOnce',
  "The SDK's ackAndSend": 'exactlyOnce',
  'The leader accepts a commit only': 'test/store/sessions/commits.test.ts',
  'A message may be delivered several times': 'exactlyOnce',
  'After an unknown outcome': 'test/store/sessions/commits.test.ts',
  'The guarantee ends': 'no promise',
  'other effects |': 'atLeastOnce',
  'broker groups |': 'test/client/consumer/ack-and-send.long.test.ts',
  'duplicate inputs |': 'deduplication',
  'resets and restores |': 'exactlyOnce',
  'attempts |': 'boundedAttempts',
  'The reference has': 'no promise',
  'Successfully sent messages survive': 'I19',
  'one follower is down |': 'I27',
  'the leader is down |': 'test/failover/leader-killed.test.ts',
  'two brokers are down |': 'R15',
  'all brokers are killed |': 'test/cluster/recovery.test.ts',
  'all NameServers are down |': 'test/cluster/rpc/outage.test.ts',
  'synced data is corrupted on one disk |': 'S17',
  'synced data is corrupted on several disks |': 'R74',
  'an entry is corrupted on every disk |': 'R6',
  'a power loss tears a write |': 'test/commitlog/recovery.test.ts',
  'a disk is rolled back |': 'test/cluster/rolled-back-disk.test.ts',
  'another program fills a volume |': 'S142',
  'A broker group of five': 'test/scenarios/odd-and-even.txt',
  'A single broker survives': 'test/scenarios/single-voter.txt',
  'There is no ordering': 'no promise',
  'To keep a message group in order': 'fifo',
  'The SDK does that for you': 'test/client/producer/order.test.ts',
  'With commitLog.durability: page-cache': 'no promise',
  "A broker's status and log": 'test/gateway/admin/admin.test.ts',
  "Never restore one broker's disk": 'no promise',
  'Replace the disk': 'test/cluster/membership.test.ts',
  'If most clocks': 'test/broker/wrong-clocks.test.ts',
  'Consistency covers': 'no promise',
};

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function statementsOf(page: string): string[] {
  const plain = page
    .replaceAll(/^```[^]*?^```$|^#.*$/gm, '')
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .replaceAll(/[`*]/g, '');
  return plain
    .split(/\n\n|\n(?=- )/)
    .map((block) => block.trim())
    .flatMap((block) =>
      block.startsWith('|')
        ? block
            .split('\n')
            .slice(2)
            .map((row) => row.slice(2))
        : block.replace(/^- /, '').split(/(?<=\.)\s+(?=[A-Z])/),
    )
    .map((statement) => statement.replaceAll(/\s+/g, ' '))
    .filter((statement) => statement !== '');
}

test('every statement of the guarantees has exactly one proof, and every proof a statement', (t) => {
  const starts = Object.keys(proofs);
  const found = statementsOf(read('docs/guarantees.md')).map(
    (statement) => starts.find((start) => statement.startsWith(start)) ?? statement,
  );
  t.deepEqual(found, starts);
});

test('every proof exists, and every promise proves a statement', (t) => {
  const rules = read('docs/internals/rules.md');
  const exists = (proof: string): boolean =>
    proof === 'no promise' ||
    proof in promises ||
    (proof.startsWith('test/') ? existsSync(join(root, proof)) : rules.includes(`- **${proof}** `));
  const all: readonly string[] = Object.values(proofs);
  t.deepEqual(
    all.filter((proof) => !exists(proof)),
    [],
  );
  t.deepEqual(
    Object.keys(promises).filter((name) => !all.includes(name)),
    [],
  );
});
