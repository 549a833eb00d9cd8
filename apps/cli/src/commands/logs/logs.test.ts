import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { entryText, parseEntry } from "./log-entry.ts";
import { LogFile } from "./log-file.ts";

function open(rotated: string, current: string, tail?: number) {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-logs-"));
  const path = join(dir, "broker-1.log");
  writeFileSync(`${path}.1`, rotated);
  writeFileSync(path, current);
  const file = new LogFile(path, tail);
  onTestFinished(() => {
    file.close();
    rmSync(dir, { recursive: true });
  });
  return { path, read: (isFinal = false) => [...file.lines(isFinal)] };
}

test.each([0, 1, 2, 3, 4, 9])("a tail of %i lines reaches into the rotated file", (tail) => {
  const long = "é".repeat(70_001);
  expect(open("a\nb\n", `${long}\r\nd`, tail).read(true)).toEqual(["a", "b", long, "d"].slice(Math.max(0, 4 - tail)));
});

test("following returns each line once, across two rotations and a truncation", () => {
  const { path, read } = open("a\n", "b\nhal");
  expect(read()).toEqual(["a", "b"]);
  renameSync(path, `${path}.1`);
  expect(read()).toEqual([]);
  appendFileSync(`${path}.1`, "f\n");
  writeFileSync(path, "c\n");
  renameSync(path, `${path}.1`);
  writeFileSync(path, "dd\n");
  expect(read()).toEqual(["half", "c", "dd"]);
  writeFileSync(path, "e\n");
  expect(read()).toEqual(["e"]);
});

test("an entry shows neither the start-up token nor control characters", () => {
  expect(JSON.stringify(parseEntry("up", '{"event":"ready","token":"secret"}'))).not.toContain("secret");
  const line = JSON.stringify({ level: 40, time: "2026-01-02T03:04:05.006Z", node: 1, topic: "t", msg: "a\u001b\n" });
  expect(entryText(parseEntry("broker-1", line))).toBe('2026-01-02T03:04:05.006Z WARN  broker-1 a\\u001b\\n topic="t"');
});
