import { expect, test } from "vitest";
import { JournalChoice } from "./journal-choice.ts";

const MEBIBYTE = 1024 * 1024;

function after(choice: JournalChoice, commits: number, batchBytes: number): string {
  for (let i = 0; i < commits; i++) choice.note(batchBytes);
  return choice.wanted;
}

test("L83: a file's latest sixteen commits say together which journal suits it", () => {
  const choice = new JournalChoice("wal");
  expect(after(choice, 15, MEBIBYTE)).toBe("wal");
  expect(after(choice, 1, 0)).toBe("rollback");
  expect(after(choice, 15, 0)).toBe("rollback");
  expect(after(choice, 1, MEBIBYTE)).toBe("wal");
});

test("L83: what came before counts no more where readers must not wait", () => {
  const choice = new JournalChoice("rollback");
  after(choice, 15, 4 * MEBIBYTE);
  choice.preferWal();
  expect(after(choice, 1, 4 * MEBIBYTE)).toBe("wal");
});
