import { pin, unpin } from '../../src/bytes/slabs.ts';

/** Whether the view's slab is free. It is not if another buffer has already reused it. */
export function isReleased(view: Buffer): boolean {
  try {
    pin(view);
  } catch {
    return true;
  }
  unpin(view);
  return false;
}
