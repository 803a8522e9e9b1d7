import { Command, Help, type ParseOptionsResult } from 'commander';
import { connectionHeading } from './options.ts';

const help = new Help();

/** Overrides of Commander's help formatting. */
export const helpStyle: Partial<Help> = {
  /** List the connection options last, after the command's own options. */
  groupItems: (...items) => {
    const isLast = ([heading]: [string, unknown]): number => Number(heading === connectionHeading);
    return new Map([...help.groupItems(...items)].sort((one, other) => isLast(one) - isLast(other)));
  },
  /** Omit "(default: false)", because every flag is off by default. */
  optionDescription: (option) => help.optionDescription(option).replace(' (default: false)', ''),
};

/** A command that shows examples in its help and loads its implementation only when it runs. */
export class CliCommand extends Command {
  override createCommand(name?: string): CliCommand {
    return new CliCommand(name);
  }

  /**
   * Commander accepts any word as an option's value, so `-g $EMPTY --follow` would consume as the group "--follow". A short option that
   * needs a value of its own remains a valid value, because it can be data and its own value would cause an error.
   */
  override parseOptions(args: string[]): ParseOptionsResult {
    const words = args.values();
    for (const word of words) {
      if (word === '--') break;
      const option = this.options.find(
        ({ required, long, short }) => required && [long, short].includes(word),
      );
      const value = option && words.next().value;
      if (option === undefined || value === undefined) continue;
      if (this.options.some(({ required, long, short }) => value === long || (value === short && !required)))
        this.error(
          `error: option '${option.flags}' needs a value, but is followed by the option ${value}; if that is the value, write ${option.long}=${value}`,
        );
    }
    return super.parseOptions(args);
  }

  examples(...lines: readonly string[]): this {
    return this.addHelpText('after', `\nExamples:\n${lines.map((line) => `  $ ${line}`).join('\n')}\n`);
  }

  runs(load: () => Promise<Parameters<Command['action']>[0]>): this {
    return this.action(async (...args) => (await load()).apply(this, args));
  }
}
