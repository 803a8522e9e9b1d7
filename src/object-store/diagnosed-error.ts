import { FlotillaError } from '../errors/flotilla-error.ts';

/** A store's error whose exact cause is known, so general advice must not replace its `next`. */
export class DiagnosedError extends FlotillaError {}
