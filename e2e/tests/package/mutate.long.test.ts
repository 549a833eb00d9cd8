import { expect, test } from "vitest";
import type { JudgedMutant } from "../../tools/mutate/report.ts";
import { runCommand } from "../../tools/run-command.ts";

const mutate = (...args: string[]) => runCommand("node", ["e2e/tools/mutate/main.ts", ...args]);

async function sampleStatuses(source: string, tests: string) {
  const { output } = await mutate(source, "--tests", tests, "--sample", "6", "--seconds", "1", "--json");
  const { results } = JSON.parse(/^\{.*/m.exec(output)![0]) as { results: JudgedMutant[] };
  expect(results).toHaveLength(6);
  return results.map(({ status }) => status);
}

test("a module's own tests detect its mutants, and unrelated tests in a simultaneous run do not", async () => {
  const source = "packages/core/src/lru-map.ts";
  const [own, unrelated] = await Promise.all([
    sampleStatuses(source, "packages/core/src/lru-map.test.ts"),
    mutate(source, "--tests", "e2e/tools/runner/test-result.test.ts", "--sample", "6"),
  ]);
  expect(own).toContain("detected");
  expect(unrelated.output).toContain("0 of 6 detected");
  expect(unrelated.output.match(/^ {2}\d+:\d+ /gm)).toHaveLength(6);
  expect(unrelated.exitCode).toBe(1);
}, 300_000);

test("a mutant takes effect in a thread that a test starts", async () => {
  const thread = "packages/storage/src/sqlite/storage-thread";
  expect(await sampleStatuses(`${thread}.ts`, `${thread}.test.ts`)).toContain("detected");
}, 300_000);

test.each(["--sample=none", "--since=none", "--tests=none", "none"])("%s is rejected with its value", async (arg) => {
  expect(await mutate(arg)).toMatchObject({ exitCode: 2, output: expect.stringContaining("'none'") });
});
