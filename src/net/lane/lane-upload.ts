import { memoryBudget, smallBytes } from '../memory/budget.ts';
import { Upload, uploads, type UploadSource } from '../memory/uploads.ts';
import type { FrameReader } from './frame-reader.ts';

/** Counts a lane's unfinished frame against the memory budget (S46), including the part of its buffer that is still empty. */
export class LaneUpload {
  readonly #upload: Upload;
  #roomBytes = 0;

  constructor(source: UploadSource) {
    this.#upload = new Upload(source);
  }

  get isPaused(): boolean {
    return this.#upload.isPaused;
  }

  /** Whether a whole frame may be allocated. If memory is short, that requires a reservation. */
  admits(receivedBytes: number, bytes: number): boolean {
    uploads.update(this.#upload, receivedBytes, bytes, 0);
    return receivedBytes > smallBytes && !this.isPaused;
  }

  update({ bufferedBytes, length, roomBytes }: FrameReader, readBytes: number): void {
    if (bufferedBytes === 0 && this.#upload.bufferedBytes === 0) return;
    uploads.update(this.#upload, bufferedBytes, length, readBytes);
    const { state } = this.#upload;
    this.#chargeRoom(state === 'unreserved' || state === 'waiting' ? roomBytes : 0);
  }

  close(): void {
    uploads.close(this.#upload);
    this.#chargeRoom(0);
  }

  #chargeRoom(bytes: number): void {
    memoryBudget.add('uploads', bytes - this.#roomBytes);
    this.#roomBytes = bytes;
  }
}
