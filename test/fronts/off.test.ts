import { Session } from 'node:inspector';
import test from 'ava';
import { startBroker } from './broker.ts';

/** Returns the URLs of all scripts in this process. The debugger reports them when it is enabled. */
function loadedScripts(): readonly string[] {
  const urls: string[] = [];
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  session.disconnect();
  return urls;
}

function loadedParts(): readonly string[] {
  const optional =
    /\/(?:src\/fronts|node_modules)\/(mqtt|amqp|stomp|destinations|transport|mqtt-packet|ws|jsonwebtoken|openid-client|@aws-sdk)\//;
  return [...new Set(loadedScripts().flatMap((url) => optional.exec(url)?.[1] ?? []))].sort();
}

test('a broker loads optional fronts and libraries only if they are configured', async (t) => {
  await startBroker(t);
  t.deepEqual(loadedParts(), []);
  await startBroker(t, { stomp: true });
  t.deepEqual(loadedParts(), ['destinations', 'stomp', 'transport', 'ws']);
});
