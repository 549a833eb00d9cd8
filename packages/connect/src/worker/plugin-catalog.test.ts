import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { PluginCatalog } from "./plugin-catalog.ts";
import { PluginInspector } from "./plugin-inspector.ts";

test("a module's load error is reported until the module is removed", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-plugins-"));
  const inspector = new PluginInspector({ offsets: () => Promise.resolve([]), log: () => {} });
  onTestFinished(() => inspector.close().then(() => rmSync(dir, { recursive: true })));
  const catalog = new PluginCatalog({ modules: [], pluginPath: [dir], inspector, warn: () => {} });
  writeFileSync(join(dir, "broken.mjs"), 'import "missing-package";');
  await catalog.refresh();
  expect(catalog.loadFailures).toMatch(/broken\.mjs.* cannot be used: Cannot find package 'missing-package'/);
  rmSync(join(dir, "broken.mjs"));
  await catalog.refresh();
  expect(catalog.loadFailures).toBe("");
});
