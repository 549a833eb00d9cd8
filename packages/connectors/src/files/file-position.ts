/** The source offset of a file: how far it was read, and how to recognize its content. */
import type { Position } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import type { Checksums } from "./fingerprint.ts";

export interface FilePosition extends Checksums {
  readonly position: number;
  /** The file's ctime when the checksums were verified. While it stays the same, they need not be verified again. */
  readonly changedMs: number | null;
  /** Position after the CSV header row. */
  readonly headerEnd: number | null;
  /** Start of the last record, if it had no line break. */
  readonly openStart: number | null;
  /** Records of this file were skipped. */
  readonly hasErrors: boolean;
  /** The types of the CSV columns, so that later rows cannot change them at a restart. Null before the first row. */
  readonly types: string | null;
}

/** A position, with the file's modification time and size when it was reached. */
export interface LastRead {
  readonly position: FilePosition;
  readonly modifiedMs: number;
  readonly sizeBytes: number;
  /** The source can still read the rest, even if the file was deleted. */
  readonly isOpen: boolean;
}

/** Stored offsets of earlier releases, and offsets set by hand, lack some of the fields. */
export function filePositionOf(offset: Position): FilePosition {
  const number = (name: keyof FilePosition) => {
    const value = ownValue(offset, name) ?? null;
    return value === null ? null : Number(value);
  };
  return {
    position: number("position") ?? 0,
    headBytes: number("headBytes") ?? 0,
    headCrc32: number("headCrc32") ?? 0,
    tailEnd: number("tailEnd") ?? 0,
    tailCrc32: number("tailCrc32") ?? 0,
    changedMs: number("changedMs"),
    headerEnd: number("headerEnd"),
    openStart: number("openStart"),
    hasErrors: offset["hasErrors"] === true,
    types: typeof offset["types"] === "string" ? offset["types"] : null,
  };
}

/** Null for a stored offset of an earlier release, and for one that was reset or set by hand. */
export function lastReadOf(offset: Position, isOpen = false): LastRead | null {
  const { modifiedMs, sizeBytes } = offset;
  if (typeof modifiedMs !== "number" || typeof sizeBytes !== "number") return null;
  return { position: filePositionOf(offset), modifiedMs, sizeBytes, isOpen };
}

/** Whether a release up to 0.6 began the connector. Its offsets have a file name, and never get `types` (IO17a). */
export function isFromEarlierRelease(offsets: readonly Position[]): boolean {
  return offsets.some((offset) => "filename" in offset) && !offsets.some((offset) => "types" in offset);
}
