import { note } from './format.ts';

/** Brokers cannot correct the offsets that clients store, so every command that begins a history warns about them. */
export function warnOfClientOffsets(): void {
  note(
    'new messages reuse the offsets of any lost ones, so reset broadcasting consumers and other applications that store offsets themselves, or they may skip messages',
  );
}
