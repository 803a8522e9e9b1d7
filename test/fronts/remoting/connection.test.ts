import { Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { Connection } from '../../../src/fronts/remoting/connection.ts';
import { ReadBudget } from '../../../src/fronts/remoting/read-budget.ts';
import { encodeCommand } from '../../../src/proto/remoting/command.ts';
import { systemClock } from '../../../src/runtime/clock.ts';

interface Scripted {
  readonly socket: Socket;
  readonly connection: Connection;
  readonly responders: ((response: undefined) => void)[];
  /** Delivers a request at the given time. */
  receive(atMs: number, oneWayBytes?: number): void;
  endTurn(): void;
}

function script(t: ExecutionContext): Scripted {
  let nowMs = 0;
  const tasks: (() => void)[] = [];
  const responders: Scripted['responders'] = [];
  const clock = { ...systemClock, monotonicMs: () => nowMs, soon: (run: () => void) => void tasks.push(run) };
  const socket = new Socket();
  t.teardown(() => socket.destroy());
  const connection = new Connection(
    clock,
    socket,
    {
      shed: () => undefined,
      request: (_command, respond) => responders.push(respond),
      closed: () => undefined,
      failed: () => t.fail(),
    },
    new ReadBudget(clock),
  );
  return {
    socket,
    connection,
    responders,
    receive(atMs, oneWayBytes = 0) {
      nowMs = atMs;
      const body = Buffer.alloc(oneWayBytes);
      const kind = { code: 310, isResponse: false, isOneWay: oneWayBytes > 0 };
      const head = encodeCommand(
        { ...kind, opaque: 1, language: 'JAVA', version: 1, remark: '', fields: {}, body, encoding: 'json' },
        body.length,
      );
      socket.emit('data', Buffer.concat([head, body]));
    },
    endTurn: () => tasks.splice(0).forEach((run) => run()),
  };
}

test('a connection stops reading for the rest of a long turn', (t) => {
  const scripted = script(t);
  scripted.receive(0);
  scripted.receive(50);
  t.false(scripted.socket.isPaused());
  scripted.receive(51);
  t.true(scripted.socket.isPaused());
  scripted.endTurn();
  t.false(scripted.socket.isPaused());
});

test('a request counts as having waited only for as long as the server has been busy', (t) => {
  const scripted = script(t);
  const waited = (sentMs: number, atMs: number): number => {
    scripted.receive(atMs);
    scripted.endTurn();
    return Math.round(scripted.connection.waitedMs(sentMs) / 100) * 100;
  };
  t.deepEqual([waited(1, 0), waited(1, 2000), waited(2000, 2000)], [0, 0, 0]);
  scripted.receive(2100);
  t.deepEqual([waited(2100, 2200), waited(2200, 4200), waited(-60_000, 4200)], [100, 2000, 0]);
});

test('a connection stops reading while too many one-way bytes are not stored', (t) => {
  const scripted = script(t);
  scripted.receive(0, 3 << 20);
  t.false(scripted.socket.isPaused());
  scripted.receive(0, 2 << 20);
  t.true(scripted.socket.isPaused());
  scripted.responders[0]?.(undefined);
  t.false(scripted.socket.isPaused());
});
