import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };
import { ROOT } from "./root.ts";

const pinned = Object.entries({ ...manifest.dependencies, ...manifest.devDependencies });

test("the root manifest pins exact versions, because npm does not understand catalog: or workspace:", () => {
  expect(pinned.filter(([, version]) => !/^\d+\.\d+\.\d+$/.test(version))).toEqual([]);
});

test("the package depends on the versions that the workspace is tested with", () => {
  const workspace = readFileSync(join(ROOT, "pnpm-workspace.yaml"), "utf8");
  const catalog = new Map(Array.from(workspace.matchAll(/^ {2}"?([^\s":]+)"?: (\d\S*)$/gm), ([, a, b]) => [a, b]));
  const names = Object.keys(manifest.dependencies);
  expect(Object.fromEntries(names.map((name) => [name, catalog.get(name)]))).toEqual(manifest.dependencies);
});
