import { readFileSync } from "node:fs";
import { join } from "node:path";
import { deflateSync } from "node:zlib";
import { expect, test } from "vitest";
import { openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { BALLAST_FILE } from "../files/file-names.ts";
import { writeBallast } from "./ballast.ts";

let dir: string;
openInFreshDir((fresh) => (dir = fresh));

test("the ballast takes its full size on a compressing file system", async () => {
  const sizeBytes = 128 * 1024;
  await writeBallast(dir, sizeBytes, new AbortController().signal);
  expect(deflateSync(readFileSync(join(dir, BALLAST_FILE))).length).toBeGreaterThanOrEqual(sizeBytes);
});
