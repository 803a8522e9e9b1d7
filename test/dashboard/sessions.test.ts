import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import test from 'ava';
import { done } from '../../src/errors/outcome.ts';
import { anonymous } from '../../src/dashboard/http/identity.ts';
import { Sessions } from '../../src/dashboard/http/sessions.ts';

test("a user's repeated logins end only its own sessions", (t) => {
  const sessions = new Sessions(() => 0);
  const logIn = (owner: string): IncomingMessage => {
    const request = new IncomingMessage(new Socket());
    request.headers.cookie = sessions.begin({ owner, authenticate: () => done(anonymous) }, request, '');
    return request;
  };
  const operator = logIn('operator');
  const script = Array.from({ length: 200 }, () => logIn('script'));
  t.is(sessions.find(operator)?.owner, 'operator');
  t.is(
    script.findIndex((request) => sessions.find(request) !== undefined),
    101,
  );
});
