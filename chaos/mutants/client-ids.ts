import type { Mutant } from './mutant.ts';

/** Bugs that let one user's clients affect another user's. */
export const clientIdMutants: readonly Mutant[] = [
  {
    bug: '-',
    name: 'queue lock belongs to a client id of any user',
    rule: 'S42',
    file: 'src/gateway/classic/consumer.ts',
    old: 'clientKey(this.#rights.user, clientId)',
    new: "clientKey('', clientId)",
  },
];
