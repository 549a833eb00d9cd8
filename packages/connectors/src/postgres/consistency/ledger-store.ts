/**
 * Decides where the ledger is stored (CP18). A position is stored every second, so a large ledger that no longer
 * changes moves to a source partition of its own. The two are not written atomically, so each step waits until the one
 * before it is stored: the offset has the ledger, the other partition has it too, and the offset has only its checksum.
 */
import type { Position, SourceOffset } from "@vitrine/connect/plugin";
import { checksum } from "./description.ts";
import type { Ledger } from "./ledger.ts";
import { ledgerOfText, ledgerText } from "./stored-ledger.ts";

const INLINE_BYTES_MAX = 4 * 1024;

type Step = "inline" | "copy-due" | "copy-offered" | "moved";

export const descriptionPartition = (main: Position): Position => ({ ...main, part: "description" });

export class LedgerStore {
  /** null: the offset has no ledger. */
  readonly initial: Ledger | null = null;
  readonly #partition: Position;
  #ledger: Ledger | null = null;
  #text: string | null = null;
  #checksum = "";
  #step: Step = "inline";

  /** `offset` and `copy`: what the main partition and the description's partition have stored. */
  constructor(main: Position, offset: Position | null, copy: Position | null) {
    this.#partition = descriptionPartition(main);
    const { description, description_checksum: expected, horizon } = offset ?? {};
    if (description === undefined && expected === undefined) return;
    const text = description ?? copy?.["description"];
    if (description === undefined && (text === undefined || checksum(text) !== expected))
      throw new Error(
        `the description ${JSON.stringify(expected)} that the stored offset refers to is missing; remove ` +
          `description_checksum from the offset, or reset the connector's offsets`,
      );
    // Without a horizon, the first ordinary transaction id stands in for it.
    this.initial = ledgerOfText(text, typeof horizon === "string" ? horizon : "3");
  }

  get isCopyDue(): boolean {
    return this.#step === "copy-due";
  }

  fits(ledger: Ledger): boolean {
    return this.#textOf(ledger) !== null;
  }

  /** The fields that the main partition's offset needs for this ledger. */
  fieldsOf(ledger: Ledger): Position {
    const [description, { horizon }] = [this.#textOf(ledger), ledger];
    if (description === null) return {};
    return this.#step === "moved" ? { horizon, description_checksum: this.#checksum } : { horizon, description };
  }

  takeCopy(): SourceOffset | null {
    if (!this.isCopyDue) return null;
    this.#step = "copy-offered";
    return { sourcePartition: this.#partition, sourceOffset: { description: this.#text } };
  }

  committed({ sourcePartition, sourceOffset }: SourceOffset): void {
    if (this.#text === null || this.#text.length <= INLINE_BYTES_MAX) return;
    if (sourceOffset["description"] !== this.#text) return;
    const isCopy = "part" in sourcePartition;
    if (!isCopy && this.#step === "inline") this.#step = "copy-due";
    if (isCopy && this.#step === "copy-offered") this.#step = "moved";
  }

  #textOf(ledger: Ledger): string | null {
    if (ledger === this.#ledger) return this.#text;
    const text = ledgerText(ledger);
    if (text !== this.#text) [this.#step, this.#checksum] = ["inline", checksum(text)];
    [this.#ledger, this.#text] = [ledger, text];
    return text;
  }
}
