import test from 'ava';
import { buildProgram } from '../../src/cli/program.ts';

test('the help starts with three examples, and lists every command once', (t) => {
  const program = buildProgram();
  const help = program.helpInformation();
  t.regex(help, /Examples:\n( {2}\$ flotilla .*\n){3}\nTry and test:/);
  t.deepEqual(
    help.match(/(?<=^ {2})[a-z]+/gm)?.toSorted(),
    ['help', ...program.commands.map((command) => command.name())].toSorted(),
  );
});
