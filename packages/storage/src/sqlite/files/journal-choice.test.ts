import { expect, test } from "vitest";
import { JournalChoice } from "./journal-choice.ts";

const MEBIBYTE = 1024 * 1024;

function after(choice: JournalChoice, commits: number, batchBytes: number): string {
  for (let i = 0; i < commits; i++) choice.record(batchBytes);
  return choice.wanted;
}

test("L83: the last sixteen commits determine the journal mode", () => {
  const choice = new JournalChoice("wal");
  expect(after(choice, 15, MEBIBYTE)).toBe("wal");
  expect(after(choice, 1, 0)).toBe("rollback");
  expect(after(choice, 15, 0)).toBe("rollback");
  expect(after(choice, 1, MEBIBYTE)).toBe("wal");
});

test("L83: preferring the WAL for readers discards the earlier samples", () => {
  const choice = new JournalChoice("rollback");
  after(choice, 15, 4 * MEBIBYTE);
  choice.preferWal();
  expect(after(choice, 1, 4 * MEBIBYTE)).toBe("wal");
});

test("L83: commits are large from a mean of 400 KiB", () => {
  const choice = new JournalChoice("wal");
  expect([after(choice, 16, 400 * 1024), after(choice, 16, 400 * 1024 - 1)]).toEqual(["rollback", "wal"]);
});
