import type { Command } from 'commander';

/** A completion candidate and its description. */
export interface Word {
  readonly text: string;
  readonly about: string;
}

/** The words that the shell can offer after one command: its subcommands, its options and the values of its first argument. */
export interface Place {
  /** The command path, such as `topic create`. Empty for the top level. */
  readonly path: string;
  readonly commands: readonly Word[];
  readonly options: readonly (Word & { readonly values: readonly string[] | undefined })[];
  /** The allowed values of the first argument. */
  readonly arguments: readonly string[];
}

/** Returns the completion candidates for the command and all its subcommands. */
export function placesOf(command: Command, path = ''): readonly Place[] {
  const own: Place = {
    path,
    commands: command.commands.map((child) => ({ text: child.name(), about: child.description() })),
    options: [
      ...command.options.map(({ long, short, description, argChoices, flags }) => ({
        text: long ?? short ?? '',
        about: description,
        values: argChoices ?? (flags.includes('<') ? [] : undefined),
      })),
      { text: '--help', about: 'display help for command', values: undefined },
    ],
    arguments: command.registeredArguments[0]?.argChoices ?? [],
  };
  const deeper = command.commands.flatMap((child) => placesOf(child, `${path} ${child.name()}`.trim()));
  return [own, ...deeper];
}
