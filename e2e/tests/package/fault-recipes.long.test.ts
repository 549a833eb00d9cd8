/** The documented fault examples, as printed, in a project whose `vitrine` is this checkout's bundle. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { codeBlocks, printedCommands, printedOutput } from "../../fixtures/manual/manual-blocks.ts";
import { writeExample } from "../../fixtures/manual/testing-example.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";

const project = mkdtempSync(join(tmpdir(), "vitrine-recipes-"));
const inModules = (path: string) => join(project, "node_modules", path);

beforeAll(async () => {
  const entry = await vitrineEntry();
  for (const folder of [".bin", "@platformatic", "vitrine"]) mkdirSync(inModules(folder), { recursive: true });
  writeFileSync(join(project, "package.json"), "{}");
  writeFileSync(inModules("vitrine/package.json"), JSON.stringify({ type: "module", main: "index.js" }));
  writeFileSync(inModules("vitrine/index.js"), `export * from ${JSON.stringify(join(dirname(entry), "index.js"))};`);
  writeFileSync(inModules(".bin/vitrine"), `#!/bin/sh\nexec node "${entry}" "$@"\n`, { mode: 0o755 });
  symlinkSync(join(ROOT, "node_modules/vitest"), inModules("vitest"));
  symlinkSync(join(ROOT, "e2e/node_modules/kafkajs"), inModules("kafkajs"));
  symlinkSync(join(ROOT, "e2e/node_modules/@platformatic/kafka"), inModules("@platformatic/kafka"));
});
afterAll(() => rmSync(project, { recursive: true, force: true }));

async function outputOf(program: string, args: readonly string[]): Promise<string> {
  const run = await runCommand(program, args, { cwd: project });
  expect(run.exitCode, run.output).toBe(0);
  return run.output;
}

test("the five recipes pass", { timeout: 300_000 }, async () => {
  const blocks = codeBlocks("outages.md#breaking-single-requests").filter(({ language }) => language === "ts");
  writeFileSync(join(project, "faults.test.ts"), blocks.map(({ code }) => code).join("\n"));
  expect(await outputOf("vitest", ["run", "--root", project])).toContain("5 passed");
});

test("the fault rule fails the first write only", async () => {
  const output = await outputOf("sh", ["-c", printedCommands("outages.md", "faults add")]);
  expect(output).toMatch(/"status":503.*NOT_ENOUGH_REPLICAS.*\n.*"first_offset":0/);
});

test("exec passes the token that the HTTP example needs", async () => {
  const output = await outputOf("sh", ["-c", printedCommands("outages.md", "Bearer")]);
  expect(output.match(/"description":"OffsetCommit of group billing: delay by 5 s"/g)).toHaveLength(2);
});

test("the outage fails the second write only", async () => {
  const output = await outputOf("sh", ["-c", `exec 2>&1; ${printedCommands("outages.md", "faults outage")}`]);
  expect(output).toBe(printedOutput("outages.md", "faults outage"));
});

test.each([
  ["testing.md", "orders.test.ts"],
  ["testing.md", "billing.test.js"],
  ["outages.md", "outage.test.js"],
])("%s shows the results of %s", { timeout: 300_000 }, async (page, file) => {
  writeExample(file, project);
  const command = printedCommands(page, `vitest run ${file}`).replace("npx ", "");
  const results = (text: string) => stripVTControlCharacters(text).match(/✓ .*(?= \d+ms$)|\d+ passed.*/gm);
  const printed = results(printedOutput(page, `vitest run ${file}`));
  expect(printed).not.toBeNull();
  expect(results(await outputOf("sh", ["-c", command]))).toEqual(printed);
});

test("the README's outage test passes", async () => {
  const { code } = codeBlocks("README.md").find(({ language }) => language === "js")!;
  writeFileSync(join(project, "readme-outage.mjs"), code);
  expect(await outputOf("node", ["--test", "readme-outage.mjs"])).toContain("pass 1");
});
