import type { Place } from './places.ts';
import type { Shell } from './shells.ts';

/**
 * Maps each shell to the function that generates its completion script. Every script falls back to completing file names if no
 * other candidate matches.
 */
export const scripts: Readonly<Record<Shell, (program: string, places: readonly Place[]) => string>> = {
  bash,
  zsh,
  fish,
};

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Returns the `case` pattern that matches a command path. */
const patternOf = ({ path }: Place): string => quoted(path);

/**
 * Returns shell code that determines which subcommand is being completed, such as `topic create`. The code scans the words before
 * the cursor and ignores options and arguments.
 */
function walk(places: readonly Place[], words: string): string {
  const paths = places.filter(({ path }) => path !== '').map(patternOf);
  return `  local word place=''
  for word in ${words}; do
    case "\${place:+$place }$word" in ${paths.join('|')}) place="\${place:+$place }$word" ;; esac
  done`;
}

/** Returns a shell `case` branch for each option that has a fixed list of values. The branch offers those values as completions. */
function valueCases(places: readonly Place[], line: (values: readonly string[]) => string): string {
  return places
    .flatMap(({ path, options }) =>
      options
        .filter(({ values = [] }) => values.length > 0)
        .map(({ text, values = [] }) => `    ${quoted(`${path} ${text}`)}) ${line(values)} ;;`),
    )
    .join('\n');
}

function bash(program: string, places: readonly Place[]): string {
  const words = places.map((place) => {
    const all = [...place.commands, ...place.options].map(({ text }) => text);
    return `    ${patternOf(place)}) words=${quoted([...place.arguments, ...all].join(' '))} ;;`;
  });
  return `_${program}() {
  local words=''
${walk(places, '"${COMP_WORDS[@]:1:COMP_CWORD-1}"')}
  case "$place" in
${words.join('\n')}
  esac
  case "$place \${COMP_WORDS[COMP_CWORD-1]}" in
${valueCases(places, (values) => `words=${quoted(values.join(' '))}`)}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}")
}
complete -o default -F _${program} ${program}`;
}

function zsh(program: string, places: readonly Place[]): string {
  const entry = (text: string, about: string): string => quoted(`${text.replaceAll(':', '\\:')}:${about}`);
  const words = places.map((place) => {
    const all = [
      ...place.arguments.map((text) => quoted(text)),
      ...[...place.commands, ...place.options].map(({ text, about }) => entry(text, about)),
    ];
    return `    ${patternOf(place)}) found=(${all.join(' ')}) ;;`;
  });
  return `#compdef ${program}
_${program}() {
  local -a found
${walk(places, '"${(@)words[2,CURRENT-1]}"')}
  case "$place" in
${words.join('\n')}
  esac
  case "$place \${words[CURRENT-1]}" in
${valueCases(places, (values) => `found=(${values.map(quoted).join(' ')})`)}
  esac
  _describe ${program} found || _files
}
compdef _${program} ${program}`;
}

function fish(program: string, places: readonly Place[]): string {
  const at = (place: Place): string => `-n "__${program}_at ${patternOf(place)}"`;
  const lines = places.flatMap((place) => [
    ...place.commands.map(
      ({ text, about }) => `complete -c ${program} ${at(place)} -f -a ${text} -d ${quoted(about)}`,
    ),
    ...place.arguments.map((text) => `complete -c ${program} ${at(place)} -f -a ${text}`),
    ...place.options.map(({ text, about, values }) => {
      const taken =
        values === undefined ? '' : values.length === 0 ? ' -r' : ` -x -a ${quoted(values.join(' '))}`;
      return `complete -c ${program} ${at(place)} -l ${text.replace('--', '')}${taken} -d ${quoted(about)}`;
    }),
  ]);
  const paths = places.filter(({ path }) => path !== '').map(patternOf);
  return `function __${program}_at
  set -l place ''
  for word in (commandline -opc)[2..]
    set -l next (string trim "$place $word")
    contains -- "$next" ${paths.join(' ')}; and set place "$next"
  end
  test "$place" = "$argv[1]"
end
${lines.join('\n')}`;
}
