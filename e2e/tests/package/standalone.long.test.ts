/** The wheel and the archive, installed and used as the manual prints, with no Node on the PATH. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { JDK_TOOL_FLAGS, kafkaJars, mavenJars } from "../../fixtures/kafka/kafka-jars.ts";
import { installed, unlessInstalled } from "../../fixtures/manual/installed.ts";
import { codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { buildStandalone, PLUGIN_DIR, PLUGIN_REQUIREMENTS } from "../../fixtures/manual/standalone.ts";
import { writeExample } from "../../fixtures/manual/testing-example.ts";
import { INSTALL_TIMEOUT_MS, UserProject } from "../../fixtures/manual/user-project.ts";
import { GO_BUILD_ENV } from "../../fixtures/system/go-env.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { JAVA_FLAGS } from "../../references/clients/available.ts";

// The first run downloads the clients and compiles Go's standard library, while other test files use the CPU.
vi.setConfig({ testTimeout: INSTALL_TIMEOUT_MS, hookTimeout: INSTALL_TIMEOUT_MS });
const JUNIT_VERSION = "6.1.3";
const TOOLS = ["env", "go", "gzip", "java", "javac", "ln", "mkdir", "readlink", "tar"];
const dir = mkdtempSync(join(tmpdir(), "vitrine-standalone-"));
const tools = join(dir, "tools");
const user = new UserProject(join(dir, "my project"), tools);

/** Runs a script with only `TOOLS` and the project's folder `bin` on the PATH. */
async function runWith(bin: string, script: string, exitCode = 0): Promise<string> {
  const path = `export PATH="$PWD/${bin}:${tools}"`;
  const { stdout, stderr } = await user.run(`${path}\n${script.replaceAll("/path/to/vitrine", dir)}`, exitCode);
  return stdout + stderr;
}

beforeAll(async () => {
  mkdirSync(tools);
  for (const name of TOOLS) {
    const program = installed(name);
    if (program.ok) symlinkSync(program.path, join(tools, name));
  }
  await buildStandalone(join(dir, "dist"));
  // Keeps the compile cache of these temporary installations out of the user's cache, where Go's own stays.
  if (installed("go").ok) user.env["GOCACHE"] = (await user.run("go env GOCACHE")).stdout.trim();
  user.env["XDG_CACHE_HOME"] = join(dir, "cache");
});
afterAll(async () => {
  await user.stopAll([]);
  rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
});

describeWith(installed("python3"), "the wheel", () => {
  const run = (script: string, exitCode = 0) => runWith("venv/bin", script, exitCode);
  beforeAll(async () => {
    await user.run("python3 -m venv venv");
    user.env["PIP_CONSTRAINT"] = PLUGIN_REQUIREMENTS;
    await run(`${printedCommands("testing.md", ".whl").split("\n")[0]} pytest-xdist`);
    await run("command -v node", 1);
  });

  test("runs the outage test that opens the testing page", async () => {
    const { code } = codeBlocks("testing.md")[0]!;
    expect(code.trim().split("\n").length).toBeLessThan(15);
    user.write("test_outage.py", code);
    expect(await run("pytest test_outage.py")).toContain("1 passed");
  });

  test("runs the examples of the pytest page", async () => {
    mkdirSync(join(user.dir, "examples"));
    for (const { language, code } of codeBlocks("pytest.md"))
      if (language === "python") user.write(`examples/${/^# (\S+)/.exec(code)![1]}`, code);
    expect(await run("pytest examples")).toContain("2 passed");
  });

  test("passes the plugin's tests", async () => {
    const output = await run(`PYTHONDONTWRITEBYTECODE=1 pytest -q '${PLUGIN_DIR}/tests'`);
    expect(output).toMatch(/^\d+ passed in/m);
  });

  test("has the command, and leaves nothing behind when it is uninstalled", async () => {
    expect(await run("vitrine exec --topic orders -- vitrine topics list")).toContain("orders");
    await run("pip uninstall --yes vitrine");
    expect(globSync("venv/{bin,lib/*/site-packages}/*vitrine*", { cwd: user.dir })).toEqual([]);
  });
});

describe("the archive", () => {
  const run = (script: string, exitCode = 0) => runWith(".vitrine/bin", script, exitCode);
  const files = (pattern: string) => globSync(pattern, { cwd: join(user.dir, ".vitrine") });
  beforeAll(async () => {
    await runWith("none", printedCommands("install.md", ".tar.gz"));
    await run("command -v node", 1);
  });

  test("has the licenses, and one binary of each native module", () => {
    expect(readFileSync(join(user.dir, ".vitrine/runtime/LICENSE"), "utf8")).toContain("Node.js is licensed");
    const manifest = JSON.parse(readFileSync(join(user.dir, ".vitrine/package.json"), "utf8"));
    const licenses = Object.keys(manifest.dependencies).map((name) => `node_modules/${name}/LICENSE`);
    expect(files("**/LICENSE")).toEqual(expect.arrayContaining(["LICENSE", ...licenses]));
    expect(files("**/*.node")).toHaveLength(licenses.length);
  });

  test("runs through a link, passes variables on, and does not write to its folder", async () => {
    await run("ln -s .vitrine/bin/vitrine linked");
    const variables = ["my.own-name=7", "NODE_OPTIONS=--require=./missing.js"];
    const printed = await run(`env ${variables.join(" ")} ./linked exec -- env`);
    expect(printed.split("\n")).toEqual(expect.arrayContaining(variables));
    expect(await run("./linked up --no-such-flag", 1)).toContain("Run `vitrine up --help`");
    expect(files("dist/.*")).toEqual([]);
  });

  test("runs the Go example through an outage", async ({ skip }) => {
    skip(...unlessInstalled("go"));
    mkdirSync(join(user.dir, "go"));
    writeExample("orders_test.go", join(user.dir, "go"));
    Object.assign(user.env, GO_BUILD_ENV);
    expect(await run(`cd go\n${printedCommands("testing.md", "go get")}`)).toMatch(/^ok\s+orders/m);
  });

  test("runs the JUnit example through an outage", async ({ skip }) => {
    const kafka = kafkaJars();
    if (!kafka.ok) return skip(kafka.reason);
    const junit = mavenJars("junit", "JUnit", [
      `org.junit.platform:junit-platform-console-standalone:${JUNIT_VERSION}`,
    ]);
    if (!junit.ok) return skip(junit.reason);
    writeExample("OrdersTest.java", user.dir);
    const classPath = `-cp '${kafka.classPath}:${junit.classPath}:classes'`;
    await run(`javac ${JDK_TOOL_FLAGS.join(" ")} ${classPath} -d classes OrdersTest.java`);
    const launcher = "org.junit.platform.console.ConsoleLauncher execute --select-class OrdersTest";
    const output = await run(`vitrine exec -- java ${JAVA_FLAGS.join(" ")} ${classPath} ${launcher}`);
    expect(output).toContain("1 tests successful");
  });
});
