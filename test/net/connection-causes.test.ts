import test from 'ava';
import { callCause, withoutEmptyNote } from '../../src/net/connection-causes.ts';

const cause = 'connect ECONNREFUSED 127.0.0.1:9876';
const details = `No connection established. Last error: Error: ${cause}`;

test("gRPC's resolution note is removed only if it is empty", (t) => {
  t.is(withoutEmptyNote(`${details}. Resolution note: `), details);
  t.is(withoutEmptyNote(`${details}. Resolution note: no IPv6`), `${details}. Resolution note: no IPv6`);
  t.is(callCause(`${details}. Resolution note: `, false), cause);
});
