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
}

/** Offsets of earlier releases, and offsets set by hand, lack some of the fields. */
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
  };
}
