/** Limits the bytes that are queued or in flight (`buffer.memory`). Several producers can share one budget. */
export class BufferBudget {
  readonly #bytesMax: number;
  #usedBytes = 0;
  #released: PromiseWithResolvers<void> | null = null;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isFull(): boolean {
    return this.#usedBytes >= this.#bytesMax;
  }

  /** Resolves when the budget is not full. The delivery timeouts of the buffered records bound the wait. */
  async room(): Promise<void> {
    while (this.isFull) await (this.#released ??= Promise.withResolvers()).promise;
  }

  /** May exceed the limit, so that a write of any size can be sent. */
  acquire(bytes: number): void {
    this.#usedBytes += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
    if (this.isFull) return;
    this.#released?.resolve();
    this.#released = null;
  }
}
