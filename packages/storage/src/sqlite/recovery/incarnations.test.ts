import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Uuid } from "@vitrine/core";
import { expect, test } from "vitest";
import { openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { readIncarnations, recordIncarnations } from "./incarnations.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const idOf = (number: number) => Uuid(String(number).padStart(22, "A"));

async function earlierThan(incarnationId: Uuid | null): Promise<readonly Uuid[]> {
  const { store, disk } = await open({ incarnationId });
  await disk.abandon();
  return store.earlierIncarnations;
}

test("DF22 a start returns the earlier ids, and an offline tool adds none", async () => {
  expect(await earlierThan(idOf(1))).toEqual([]);
  expect(await earlierThan(null)).toEqual([idOf(1)]);
  expect(await earlierThan(idOf(2))).toEqual([idOf(1)]);
  expect(readIncarnations(dir)).toEqual([idOf(1), idOf(2)]);
});

test("DF22 the last 16 are kept, and a corrupt file has none", () => {
  const ids = Array.from({ length: 20 }, (_, number) => idOf(number));
  recordIncarnations(dir, ids, () => {});
  expect(readIncarnations(dir)).toEqual(ids.slice(4));
  writeFileSync(join(dir, "incarnations.json"), "{}");
  expect(readIncarnations(dir)).toEqual([]);
});

test("DF22 a full disk does not fail the start", async ({ skip }) => {
  skip(!existsSync("/dev/full"), "this system has no /dev/full");
  symlinkSync("/dev/full", join(dir, "incarnations.json.new"));
  expect((await open({ incarnationId: idOf(1) })).logger.join()).toMatch(/incarnations.json could not be written/);
});
