import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../server/test/temporary-directory.ts";
import { thirdPartyNotices } from "./third-party.ts";

test("each bundled package is listed once, above its own license text", () => {
  const root = temporaryDirectory({
    "package.json": { name: "own" },
    "node_modules/b/package.json": { name: "b", version: "2.0.0", license: "MIT" },
    "node_modules/b/LICENSE.md": "Shared text\n",
    "node_modules/b/esm/package.json": { type: "module" },
    "node_modules/b/node_modules/c/package.json": { name: "c", version: "3.0.0" },
    "node_modules/b/node_modules/c/COPYING": "Text of c",
    "node_modules/@scope/a/package.json": { name: "@scope/a", version: "1.0.0", license: "ISC" },
    "node_modules/@scope/a/licence": "Shared text",
    "node_modules/d/package.json": { name: "d", version: "4.0.0" },
  });
  const notices = (...files: string[]) => thirdPartyNotices(files.map((file) => join(root, file)));
  const files = ["b/node_modules/c/x.js", "b/esm/x.js", "b/y.js", "@scope/a/x.js"].map(
    (file) => `node_modules/${file}`,
  );
  expect(
    notices("src/own.ts", ...files)
      .split("\n")
      .filter(Boolean)
      .slice(1),
  ).toEqual([
    "@scope/a 1.0.0 (ISC)",
    "b 2.0.0 (MIT)",
    "Shared text",
    "-".repeat(80),
    "c 3.0.0 (see below)",
    "Text of c",
  ]);
  expect(() => notices("node_modules/d/x.js")).toThrow("has no license");
});
