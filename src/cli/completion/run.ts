import type { Command } from 'commander';
import { assert } from '../../errors/flotilla-error.ts';
import { printLines } from '../shared/format.ts';
import { scripts } from './scripts.ts';
import type { Shell } from './shells.ts';
import { placesOf } from './places.ts';

export function printCompletion(shell: Shell, _options: unknown, command: Command): void {
  const program = command.parent;
  assert(program !== null, 'the command belongs to a program');
  printLines(scripts[shell](program.name(), placesOf(program)));
}
