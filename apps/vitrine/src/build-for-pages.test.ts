import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { buildForPages } from "./build-for-pages.ts";

test("the client for pages is one file, below 20 kB compressed", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-pages-"));
  await buildForPages(dir);
  expect(readdirSync(dir).toSorted()).toEqual(["browser.js", "client.js", "queues.js", "react.js"]);
  for (const name of ["browser.js", "client.js", "queues.js"]) {
    const code = readFileSync(join(dir, name));
    expect(code.toString()).not.toMatch(/\bfrom\s*"|\bimport\s*[("]/);
    expect(gzipSync(code).length).toBeLessThan(20_000);
  }
  rmSync(dir, { recursive: true });
});
