import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import test from 'ava';
import { Sessions } from '../../src/dashboard/http/sessions.ts';

test("a user's repeated logins end only its own sessions", (t) => {
  const sessions = new Sessions(() => 0);
  const logIn = (accessKey: string): IncomingMessage => {
    const request = new IncomingMessage(new Socket());
    request.headers.cookie = sessions.begin({ accessKey, secretKey: Buffer.from('secret') }, request, {});
    return request;
  };
  const operator = logIn('operator');
  const script = Array.from({ length: 200 }, () => logIn('script'));
  t.is(sessions.keysOf(operator)?.accessKey, 'operator');
  t.is(
    script.findIndex((request) => sessions.keysOf(request) !== undefined),
    101,
  );
});
