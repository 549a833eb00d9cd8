/**
 * losses.json: the losses that the broker has not acknowledged yet, the files that must never be deleted (DF11), and
 * the logs that depend on files that were set aside (DF20).
 */
import { join } from "node:path";
import type { LossKind } from "@vitrine/storage/log";
import { LOSSES_FILE } from "../files/file-names.ts";
import { readJsonFile, writeJsonFile } from "../files/json-file.ts";
import { SetAsideFile, type StoredSetAside } from "../salvage/set-aside-file.ts";
import type { LostFile } from "./inspect-directory.ts";
import { syncDirectory } from "./synced-files.ts";

interface Contents {
  readonly pending: readonly LossKind[];
  /** Files that were lost or set aside. If one is put back, no log refers to it, and it would count as dead. */
  readonly fileNos: readonly number[];
  /** Earlier versions did not write it. */
  readonly setAside?: readonly StoredSetAside[];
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

  get setAside(): readonly StoredSetAside[] {
    return this.#contents.setAside ?? [];
  }

  has(kind: LossKind): boolean {
    return this.#contents.pending.includes(kind);
  }

  /** Must precede any change that removes the evidence of the loss. */
  add(kind: LossKind, fileNos: readonly number[] = []): void {
    this.#save({
      ...this.#contents,
      pending: [...new Set([...this.#contents.pending, kind])],
      fileNos: [...new Set([...this.fileNos, ...fileNos])],
    });
  }

  /** Must precede setting the files aside. */
  addLostFiles(files: readonly LostFile[]): void {
    const added = files
      .filter((file) => !this.setAside.some(({ fileNo }) => fileNo === file.fileNo))
      .map((file) => ({ ...file, logs: [], settled: [], isUnexamined: true }));
    if (added.length > 0) this.#save({ ...this.#contents, setAside: [...this.setAside, ...added] });
  }

  /** Forgets the files on which nothing depends. */
  saveSetAside(files: readonly SetAsideFile[]): void {
    const setAside = files.filter(({ isNeeded }) => isNeeded).map(({ stored }) => stored);
    if (setAside.length + this.setAside.length > 0) this.#save({ ...this.#contents, setAside });
  }

  release(keys: readonly string[]): void {
    const files = this.setAside.map((stored) => new SetAsideFile(stored));
    for (const file of files) for (const key of keys) file.settle(key);
    this.saveSetAside(files);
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
