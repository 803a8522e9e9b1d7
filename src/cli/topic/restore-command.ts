import type { ClusterOptions } from '../shared/options.ts';

/** Returns the command line of a restore. It repeats the connection options, so that it works as printed. */
export function restoreCommand(
  name: string,
  atMs: number,
  options: ClusterOptions & { readonly as?: string },
): string {
  const flags = Object.entries({
    at: new Date(atMs).toISOString(),
    as: options.as,
    namesrv: options.namesrv?.join(),
    context: options.context,
    credentials: options.credentials,
    'token-file': options.tokenFile,
    cert: options.cert,
    'cert-key': options.certKey,
    ca: options.ca,
  }).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}`, value]));
  if (options.allowPlaintextTokens === true) flags.push('--allow-plaintext-tokens');
  const words = name.startsWith('-') ? [...flags, '--', name] : [name, ...flags];
  return `flotilla topic restore ${words.map(shellWord).join(' ')}`;
}

function shellWord(text: string): string {
  return /^[\w%+,./:=@-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
