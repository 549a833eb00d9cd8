import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { CACHED_INSTALLATIONS_MAX, retainCompileCache } from "./compile-cache.ts";

test("a new installation's cache replaces the least recently used one", () => {
  const root = mkdtempSync(join(tmpdir(), "vitrine-compiled-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const names = Array.from({ length: CACHED_INSTALLATIONS_MAX }, (_, index) => String(index));
  for (const name of names) {
    mkdirSync(join(root, name, "files"), { recursive: true });
    utimesSync(join(root, name), Number(name), Number(name));
  }
  for (const name of ["0", "new"]) retainCompileCache(join(root, name));
  expect(new Set(readdirSync(root))).toEqual(new Set(names.with(1, "new")));
});
