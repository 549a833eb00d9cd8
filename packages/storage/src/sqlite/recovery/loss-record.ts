/**
 * losses.json: the losses that the broker has not acknowledged yet, and the files that must never be deleted (DF11).
 */
import { join } from "node:path";
import type { LossKind } from "@vitrine/storage/log";
import { LOSSES_FILE } from "../files/file-names.ts";
import { readJsonFile, writeJsonFile } from "../files/json-file.ts";
import { syncDirectory } from "./synced-files.ts";

interface Contents {
  readonly pending: readonly LossKind[];
  /** Files that were lost or set aside. If one is put back, no log refers to it, and it would count as dead. */
  readonly fileNos: readonly number[];
}

export class LossRecord {
  readonly #dir: string;
  #contents: Contents;

  constructor(dir: string) {
    this.#dir = dir;
    const stored = readJsonFile(join(dir, LOSSES_FILE));
    const pending: LossKind[] = stored === "corrupt" ? ["records", "metadata"] : [];
    this.#contents = typeof stored === "string" ? { pending, fileNos: [] } : (stored as Contents);
  }

  get fileNos(): readonly number[] {
    return this.#contents.fileNos;
  }

  has(kind: LossKind): boolean {
    return this.#contents.pending.includes(kind);
  }

  /** Must precede any change that removes the evidence of the loss. */
  add(kind: LossKind, fileNos: readonly number[] = []): void {
    this.#save({
      pending: [...new Set([...this.#contents.pending, kind])],
      fileNos: [...new Set([...this.fileNos, ...fileNos])],
    });
  }

  acknowledge(kind: LossKind): void {
    this.#save({ ...this.#contents, pending: this.#contents.pending.filter((other) => other !== kind) });
  }

  #save(contents: Contents): void {
    if (JSON.stringify(contents) === JSON.stringify(this.#contents)) return;
    writeJsonFile(join(this.#dir, LOSSES_FILE), contents, { flush: true });
    syncDirectory(this.#dir);
    this.#contents = contents;
  }
}
