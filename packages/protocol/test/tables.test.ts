import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { generate } from "../generate.ts";

const here = import.meta.dirname;

test("the generated files match the tables: run `node packages/protocol/generate.ts`", () => {
  const folder = join(here, "../src/gen");
  const files = generate();
  expect(readdirSync(folder).sort()).toEqual([...files.keys()].sort());
  for (const [name, text] of files) expect(readFileSync(join(folder, name), "utf8") === text, name).toBe(true);
});
