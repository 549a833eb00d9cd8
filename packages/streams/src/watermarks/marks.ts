/** What is known about the records that a topic has yet to get (SM3 to SM5). */
import { partitionOfBytes } from "@vitrine/protocol";

const PENDING_MAX = 256;

export interface Round {
  readonly number: number;
  readonly startMs: number;
  /** Infinity until the next round. */
  nextStartMs: number;
  /** By topic and partition. */
  readonly endOffsets: ReadonlyMap<string, readonly number[]>;
  /** By derived topic: the latest time that its sources are known to have reached (SM4). */
  readonly writtenMs: Map<string, number>;
}

export interface Mark {
  /** The input of every writer has reached this time. */
  readonly timeMs: number;
  /** The oldest record that a writer, or a task before it, holds back; Infinity if there is none. */
  readonly holdMs: number;
  /** A task that holds records has no input, and has fallen far behind the others. */
  readonly isStalled: boolean;
  /** The latest round that every writer has passed. */
  readonly passed: Round | null;
  readonly isIdle: boolean;
}

export const NO_MARK: Mark = { timeMs: -1, holdMs: -1, isStalled: false, passed: null, isIdle: false };

export function earlierRound(a: Round | null, b: Round | null): Round | null {
  return a === null || b === null ? null : a.number < b.number ? a : b;
}

/** Marks that each take effect when a growing number, such as a reader's offset, reaches their threshold. */
export class MarkQueue {
  #current = NO_MARK;
  #pending: { readonly threshold: number; readonly mark: Mark }[] = [];

  add(threshold: number, mark: Mark): void {
    while ((this.#pending.at(-1)?.threshold ?? -Infinity) >= threshold) this.#pending.pop();
    // Omitting a mark only delays the watermark.
    if (this.#pending.length >= PENDING_MAX) this.#pending = this.#pending.filter((_, index) => index % 2 === 0);
    this.#pending.push({ threshold, mark });
  }

  at(position: number): Mark {
    while (this.#pending.length > 0 && this.#pending[0]!.threshold <= position)
      this.#current = this.#pending.shift()!.mark;
    return this.#current;
  }
}

/** Names in a task's commit metadata. They cannot be those of a store. */
export const WATERMARK_KEY = "~watermark";
export const HISTORY_KEY = "~history";
export const ACCEPTED_KEY = "~accepted";
export const SEEN_KEY = "~seen";
export const LATEST_KEY = "~latest";
/** Hashed, because the metadata is limited to 4 KiB. */
const shortName = (name: string) => partitionOfBytes(name, 2 ** 31 - 1).toString(36);
export const writtenKey = (sink: string): string => `>${shortName(sink)}`;
export const heldKey = (store: string): string => `<${shortName(store)}`;
export const lastKey = (sink: string): string => `=${shortName(sink)}`;
export const holdKey = (sink: string): string => `!${shortName(sink)}`;
export const clockKey = (operator: string): string => `^${shortName(operator)}`;
