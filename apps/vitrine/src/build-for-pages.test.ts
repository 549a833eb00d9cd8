import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { rolldown } from "rolldown";
import { expect, test } from "vitest";
import { buildForPages } from "./build-for-pages.ts";

test("the client for pages is one file, below 24 kB compressed", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-pages-"));
  await buildForPages(dir);
  expect(readdirSync(dir).toSorted()).toEqual(["browser.js", "client.js", "queues.js", "react.js", "stores.js"]);
  for (const name of ["browser.js", "client.js", "queues.js", "stores.js"]) {
    const code = readFileSync(join(dir, name));
    expect(code.toString()).not.toMatch(/\bfrom\s*"|\bimport\s*[("]/);
    // browser.js is client.js and the stores, which a bundler drops unless the page imports them.
    expect(gzipSync(code).length).toBeLessThan(name === "browser.js" ? 38_000 : 24_000);
  }
  // Node prints the whole line of an uncaught error.
  for (const name of ["browser.js", "queues.js"])
    expect(/^.{2000}/m.test(readFileSync(join(dir, name), "utf8")), `a long line in ${name}`).toBe(false);
  rmSync(dir, { recursive: true });
});

test("a bundler drops the parts of the client that a page does not import", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-pages-"));
  await buildForPages(dir);
  const bundled = async (client: string, hook: string) => {
    const input = join(dir, "page.js");
    writeFileSync(input, `export { ${client} } from "./browser.js"; export { ${hook} } from "./react.js";`);
    return (await (await rolldown({ input, external: ["react"] })).generate()).output[0].code;
  };
  const parts = ["no longer watched", "revoking", "isLoadingEarlier"];
  const [whole, part] = [await bundled("connect", "useFeed"), await bundled("connectRecords", "useStatus")];
  expect([whole, part].map((code) => parts.filter((text) => code.includes(text)))).toEqual([parts, []]);
  rmSync(dir, { recursive: true });
});
