import test from 'ava';
import type { CoreStatus } from '../../../src/raft/core/status.ts';
import { toIndex, toMillis, toTerm } from '../../../src/raft/core/types.ts';
import { StallWatchdog } from '../../../src/raft/driver/stall-watchdog.ts';

/** A leader with 10 entries and one follower, which has confirmed 5 of them. */
class Leader {
  term = 1;
  match = 5;
  state: CoreStatus['peers'][number]['state'] = 'probe';
  busy = false;
  responds = true;
  pieces = 0;
  nowMs = 0;
  /** The second at which each reset happened. */
  readonly resets: number[] = [];
  readonly logged: Readonly<Record<string, unknown>>[] = [];
  readonly watchdog: StallWatchdog;

  constructor(electionTimeoutMs = 1000) {
    this.watchdog = new StallWatchdog(electionTimeoutMs, {
      status: () => ({ term: toTerm(this.term), last: toIndex(10), peers: [this.#peer()] }),
      transport: {
        resetLinks: () => void this.resets.push(this.nowMs / 1000),
        deliveredPieces: () => this.pieces,
      },
      logger: {
        info: (fields) => void this.logged.push({ level: 'info', ...fields }),
        warn: (fields) => void this.logged.push({ level: 'warn', ...fields }),
      },
    });
    this.watchdog.tick(0);
  }

  run(seconds: number, eachSecond: () => void = () => undefined): void {
    for (let tick = 0; tick < 10 * seconds; tick++) {
      if (tick % 10 === 0) eachSecond();
      this.nowMs += 100;
      this.watchdog.tick(this.nowMs);
    }
  }

  #peer(): CoreStatus['peers'][number] {
    const { match, state, busy } = this;
    const lastAckAt = toMillis(this.responds ? this.nowMs : 0);
    return {
      id: 'b',
      match: toIndex(match),
      next: toIndex(match + 1),
      state,
      busy,
      lastAckAt,
      seedId: undefined,
    };
  }
}

test('R63 a responsive follower that confirms nothing for 15 s is reset, logged and reported until it recovers', (t) => {
  const leader = new Leader();
  leader.run(14);
  t.deepEqual([leader.resets, leader.watchdog.stalls], [[], new Map()]);
  leader.run(3);
  t.deepEqual([leader.resets, leader.watchdog.stalls], [[15], new Map([['b', 17_000]])]);
  leader.match = 6;
  leader.run(1);
  t.is(leader.watchdog.stalls.size, 0);
  t.deepEqual(leader.logged, [
    { level: 'warn', peer: 'b', stalledMs: 15_000, state: 'probe', match: 5, next: 6, last: 10, resets: 1 },
    { level: 'info', peer: 'b', match: 6, resets: 1 },
  ]);
});

test('the timeout doubles after each reset that did not help, up to 4 minutes', (t) => {
  const leader = new Leader();
  leader.run(710);
  t.deepEqual(leader.resets, [15, 45, 105, 225, 465, 705]);
});

test('the timeout is at least five election timeouts', (t) => {
  const leader = new Leader(10_000);
  leader.run(60);
  t.deepEqual(leader.resets, [50]);
});

for (const [what, change] of [
  ['has all entries', { match: 10 }],
  ['is being seeded', { state: 'seed' }],
  ['has a full or hanging disk', { busy: true }],
  ['does not respond', { responds: false }],
] as const) {
  test(`a follower that ${what} is not stalled`, (t) => {
    const leader = new Leader();
    leader.run(20);
    Object.assign(leader, change);
    leader.run(600);
    t.deepEqual([leader.resets, leader.watchdog.stalls], [[15], new Map()]);
  });
}

test('a follower gets a whole timeout after its disk has recovered', (t) => {
  const leader = new Leader();
  leader.run(14);
  leader.busy = true;
  leader.run(6);
  leader.busy = false;
  leader.run(20);
  t.deepEqual(leader.resets, [35]);
});

test('slow progress and new terms restart the timeout', (t) => {
  const leader = new Leader();
  for (const counter of ['match', 'term', 'match', 'term'] as const) {
    leader.run(14);
    leader[counter]++;
  }
  t.deepEqual(leader.logged, []);
});

test('the time in which the leader was suspended does not count', (t) => {
  const leader = new Leader();
  leader.nowMs += 60_000;
  leader.run(10);
  t.deepEqual(leader.resets, []);
});

test('a large entry on a slow link is not interrupted while its pieces arrive', (t) => {
  const leader = new Leader();
  for (let piece = 0; piece < 512; piece++) {
    leader.run(10);
    leader.pieces++;
  }
  t.deepEqual(leader.resets, []);
  leader.run(20);
  t.is(leader.resets.length, 1);
});

test('a follower that receives a large entry again and again without confirming it is stalled', (t) => {
  const leader = new Leader();
  leader.run(30, () => (leader.pieces += 320));
  t.deepEqual(leader.resets, [18]);
});
