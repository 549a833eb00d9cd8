/**
 * The examples of "Kafka in your tests" for Playwright and other languages, as printed, each with its own toolchain and
 * a cluster of its own.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { JAVA_FLAGS } from "../../references/clients/available.ts";
import { findPython } from "../../references/clients/python.ts";
import { GO_BUILD_ENV } from "../../fixtures/system/go-env.ts";
import { JDK_TOOL_FLAGS, kafkaJars, mavenJars } from "../../fixtures/kafka/kafka-jars.ts";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { BROWSER_CONFIG, playwrightProject } from "../../fixtures/manual/playwright-project.ts";
import { writeExample } from "../../fixtures/manual/testing-example.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { runCommand } from "../../tools/run-command.ts";

/** The first run downloads the clients and compiles Go's standard library, while other test files use the CPU. */
const TIMEOUT_MS = 600_000;
const JUNIT_VERSION = "6.1.3";
const dir = mkdtempSync(join(tmpdir(), "vitrine-testing-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** A directory with the example in it. */
function project(file: string): string {
  const directory = mkdtempSync(join(dir, "project-"));
  writeExample(file, directory);
  return directory;
}

async function withVitrine(cwd: string, command: readonly string[]): Promise<string> {
  const run = await runCommand("node", [await vitrineEntry(), "exec", "--", ...command], { cwd, env: GO_BUILD_ENV });
  expect(run.exitCode, run.output).toBe(0);
  return run.output;
}

const succeeds = async (program: string, args: readonly string[], cwd = dir) => {
  const run = await runCommand(program, args, { cwd });
  if (run.exitCode !== 0) console.log(run.output.slice(-2000));
  return run.exitCode === 0;
};

test("Playwright", { timeout: TIMEOUT_MS }, async () => {
  const { project: user, gateway } = await playwrightProject(join(dir, "playwright"));
  const temporary = mkdtempSync(join(dir, "tmp-"));
  user.env["TMPDIR"] = temporary;
  const run = printedCommands("testing.md", "playwright test").trim().split("\n").at(-1);
  expect((await user.run(`${run} --config ${BROWSER_CONFIG}`)).stdout).toContain("2 passed");
  await expect(fetch(gateway)).rejects.toThrow("fetch failed");
  expect(readdirSync(temporary).filter((name) => name.startsWith("vitrine-ephemeral-"))).toEqual([]);
});

test("pytest", { timeout: TIMEOUT_MS }, async ({ skip }) => {
  const python = findPython();
  if (!python.ok) return skip(python.reason);
  expect(await withVitrine(project("test_orders.py"), [python.program, "-m", "pytest", "-q"])).toContain("1 passed");
});

test("go test", { timeout: TIMEOUT_MS }, async ({ skip }) => {
  if (!(await succeeds("go", ["version"]))) return skip("Go is not installed");
  const cwd = project("orders_test.go");
  const [init, get, run] = printedCommands("testing.md", "go get").trim().split("\n");
  expect(await succeeds("sh", ["-c", init!], cwd)).toBe(true);
  if (!(await succeeds("sh", ["-c", get!], cwd))) return skip("franz-go cannot be fetched");
  expect(await withVitrine(cwd, run!.replace("npx vitrine exec -- ", "").split(" "))).toMatch(/^ok\s+orders/m);
});

test("JUnit", { timeout: TIMEOUT_MS }, async ({ skip }) => {
  const kafka = kafkaJars();
  if (!kafka.ok) return skip(kafka.reason);
  const junit = mavenJars("junit", "JUnit", [`org.junit.platform:junit-platform-console-standalone:${JUNIT_VERSION}`]);
  if (!junit.ok) return skip(junit.reason);
  const classes = project("OrdersTest.java");
  const classPath = `${kafka.classPath}:${junit.classPath}:${classes}`;
  const compile = [...JDK_TOOL_FLAGS, "-cp", classPath, "-d", classes, join(classes, "OrdersTest.java")];
  expect(await succeeds("javac", compile)).toBe(true);
  const launcher = ["-cp", classPath, "org.junit.platform.console.ConsoleLauncher", "execute"];
  const args = [...JAVA_FLAGS, ...launcher, "--scan-class-path", classes, "--disable-banner"];
  expect(await withVitrine(classes, ["java", ...args])).toMatch(/1 tests successful/);
});
