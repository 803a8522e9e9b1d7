import test from 'ava';
import { errorCodes, isErrorCode } from '../../src/errors/codes.ts';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { refused, unknown } from '../../src/errors/outcome.ts';
import { isRetryable, isTransient, isUnavailable } from '../../src/errors/retry-policy.ts';

const codes = Object.keys(errorCodes).filter(isErrorCode).sort();

test('each retry predicate extends the previous one by known codes', (t) => {
  const levels = [
    codes.filter(isUnavailable),
    codes.filter((code) => isTransient(refused(code, ''))),
    codes.filter((code) => new FlotillaError(code, '').isPassing),
    codes.filter((code) => isRetryable(refused(code, ''))),
  ];
  const added = [
    ['CLOSED', 'NOT_LEADER', 'NO_LEADER', 'STORAGE_FAILED', 'UNREACHABLE'],
    ['OVERLOADED'],
    [
      'CHANGE_PENDING',
      'DATA_CORRUPT',
      'DISK_FULL',
      'OUTCOME_UNKNOWN',
      'QUOTA_EXCEEDED',
      'SEND_ELSEWHERE',
      'SLICE_MOVED',
    ],
    ['INTERNAL', 'NO_REPLY', 'OUTPUT_FAILED'],
  ];
  t.deepEqual(
    levels,
    added.map((_, level) =>
      added
        .slice(0, level + 1)
        .flat()
        .sort(),
    ),
  );
});

test('a lost response is transient and retryable', (t) => {
  t.true(isTransient(unknown('lost')));
  t.true(isRetryable(unknown('lost')));
});
