import { readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import timers from "node:timers/promises";
import { deflateSync } from "node:zlib";
import { expect, test, vi } from "vitest";
import { MIB } from "../../../test/sqlite/local-storage.ts";
import { openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { imported, openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { BALLAST_FILE } from "../files/file-names.ts";
import { releaseBallast, writeBallast } from "./ballast.ts";

let dir: string;
openInFreshDir((fresh) => (dir = fresh));

test("the ballast takes its full size on a compressing file system", async () => {
  const sizeBytes = 128 * 1024;
  await writeBallast(dir, sizeBytes, new AbortController().signal);
  expect(deflateSync(readFileSync(join(dir, BALLAST_FILE))).length).toBeGreaterThanOrEqual(sizeBytes);
});

const ballastBytes = () => statSync(join(dir, BALLAST_FILE), { throwIfNoEntry: false })?.size ?? null;

test.each([
  ["commit", 80 * MIB, 32 * MIB],
  ["commit", 8 * MIB, 8 * MIB],
  ["start", MIB + 1, MIB / 2],
  ["start", MIB, null],
] as const)("a %s reduces a ballast of %i bytes to %s", (purpose, sizeBytes, leftBytes) => {
  expect(releaseBallast(dir, purpose)).toBe(false);
  writeFileSync(join(dir, BALLAST_FILE), "");
  truncateSync(join(dir, BALLAST_FILE), sizeBytes);
  expect([releaseBallast(dir, purpose), ballastBytes()]).toEqual([true, leftBytes]);
});

test("only a ballast that is too small is rewritten, with a pause between its chunks", async () => {
  const { signal } = new AbortController();
  const delay = imported(vi.spyOn(timers, "setTimeout"));
  writeFileSync(join(dir, BALLAST_FILE), "kept");
  await writeBallast(dir, 4, signal);
  expect(readFileSync(join(dir, BALLAST_FILE), "utf8")).toBe("kept");
  for (const sizeBytes of [MIB, MIB + 5]) {
    await writeBallast(dir, sizeBytes, signal);
    expect([ballastBytes(), openFilesIn(dir)]).toEqual([sizeBytes, []]);
  }
  expect(delay.mock.calls.filter(([, , options]) => options?.signal === signal)).toHaveLength(1);
});

test("a stopped node writes no ballast", async () => {
  await writeBallast(dir, 100, AbortSignal.abort());
  expect(ballastBytes()).toBe(0);
});
