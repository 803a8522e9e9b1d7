import { inspect } from 'node:util';
import test from 'ava';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';

test('the output of Node.js for an uncaught error names the next step and has no empty fields', (t) => {
  const shown = (error: Error): string => inspect(error, { customInspect: false });
  t.regex(
    shown(new FlotillaError('TOPIC_NOT_FOUND', 'no topic t')),
    /^FlotillaError: no topic t\n[^]* \{\n +code: 'TOPIC_NOT_FOUND',\n +next: 'check the name with [^']+ create it with [^']+'\n\}$/,
  );
  t.regex(
    shown(new FlotillaError('OUTCOME_UNKNOWN', 'no answer', { messageId: 'm' })),
    /next: '[^']+',\n +messageId: 'm'\n\}$/,
  );
});

test('the advice covers a full quota for OVERLOADED, and a short timeout for NO_LEADER', (t) => {
  t.regex(new FlotillaError('OVERLOADED', 'raise limits.delays').next, /quota-full\.md/);
  t.regex(new FlotillaError('NO_LEADER', 'no response').next, /raise the timeout/);
});
