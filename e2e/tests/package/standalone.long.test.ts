/** The wheel and the archive, installed and used as the manual prints, with no Node on the PATH. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { JDK_TOOL_FLAGS, kafkaJars, mavenJars, springJars } from "../../fixtures/kafka/kafka-jars.ts";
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
const LIBATOMIC_ADVICE = "Node needs libatomic.so.1. Run 'apt-get install libatomic1' or 'dnf install libatomic'.\n";
const NOT_ROOT = [process.getuid?.() !== 0, "it needs root, to create a mount namespace"] as const;
const dir = mkdtempSync(join(tmpdir(), "vitrine-standalone-"));
const tools = join(dir, "tools");
const user = new UserProject(join(dir, "my project"), tools);

/** Runs a script with only `TOOLS` and the project's folder `bin` on the PATH. */
async function runWith(bin: string, script: string, exitCode = 0): Promise<string> {
  const path = `export PATH="$PWD/${bin}:${tools}"`;
  const { stdout, stderr } = await user.run(`${path}\n${script.replaceAll("/path/to/vitrine", dir)}`, exitCode);
  return stdout + stderr;
}

/**
 * Runs a command that must fail, in a mount namespace without libatomic. An overlay lets the script delete the library
 * there, and leaves the system's files as they are.
 */
async function runWithoutLibatomic(command: string, exitCode: number): Promise<string> {
  user.write(
    "without-libatomic.sh",
    `for folder in $(ldconfig -p | sed -n 's/.*libatomic.so.1 .*=> //p' | xargs dirname | xargs realpath | sort -u); do
       layer=$(mktemp -d -p '${dir}') && mount -t tmpfs tmpfs $layer && mkdir $layer/upper $layer/work
       mount -t overlay -o lowerdir=$folder,upperdir=$layer/upper,workdir=$layer/work overlay $folder
       rm $folder/libatomic.so.1
     done
     exec "$@"`,
  );
  const { stdout, stderr } = await user.run(`unshare --mount sh -e without-libatomic.sh ${command}`, exitCode);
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
  const example = (file: string) =>
    codeBlocks("test-languages.md").find(({ code }) => code.startsWith(`# ${file}\n`))!.code;
  beforeAll(async () => {
    await user.run("python3 -m venv venv");
    user.env["PIP_CONSTRAINT"] = PLUGIN_REQUIREMENTS;
    await run(`${printedCommands("test-languages.md", ".whl").split("\n")[0]} pytest-xdist`);
    await run("command -v node", 1);
  });

  test("runs the manual's outage test", async () => {
    const code = example("test_outage.py");
    expect(code.trim().split("\n").length).toBeLessThan(15);
    user.write("test_outage.py", code);
    expect(await run("pytest test_outage.py")).toContain("1 passed");
  });

  test("runs the manual's examples of the fixtures", async () => {
    mkdirSync(join(user.dir, "examples"));
    for (const file of ["test_orders.py", "conftest.py"]) user.write(`examples/${file}`, example(file));
    expect(await run("pytest examples")).toContain("2 passed");
  });

  test("passes the plugin's tests", async () => {
    const output = await run(`PYTHONDONTWRITEBYTECODE=1 pytest -q '${PLUGIN_DIR}/tests'`);
    expect(output).toMatch(/^\d+ passed in/m);
  });

  test("says what to install if libatomic is missing", async ({ skip }) => {
    skip(...NOT_ROOT);
    expect(await runWithoutLibatomic("venv/bin/vitrine --version", 1)).toBe(`vitrine: ${LIBATOMIC_ADVICE}`);
    user.write("test_start.py", "def test_start(vitrine):\n    pass\n");
    expect(await runWithoutLibatomic("venv/bin/pytest test_start.py", 1)).toContain(LIBATOMIC_ADVICE);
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

  test("says what to install if libatomic is missing", async ({ skip }) => {
    skip(...NOT_ROOT);
    expect(await runWithoutLibatomic(".vitrine/bin/vitrine --version", 127)).toBe(`vitrine: ${LIBATOMIC_ADVICE}`);
  });

  /** `script` becomes a process that prints its cluster's URL and then waits. */
  async function expectClusterToEndWith(script: string): Promise<void> {
    const temporary = mkdtempSync(join(dir, "tmp-"));
    const shell = user.start(`export PATH="$PWD/.vitrine/bin:${tools}" TMPDIR='${temporary}'\nexec ${script}`);
    await shell.prints("\n");
    const ready = `${shell.stdout().trim()}/readyz`;
    const clusters = () => globSync("vitrine-ephemeral-*", { cwd: temporary }).length;
    expect([(await fetch(ready)).status, clusters()]).toEqual([200, 1]);
    shell.child.kill("SIGKILL");
    await waitFor(() => clusters() === 0, { what: "the cluster to delete its data" });
    await expect(fetch(ready)).rejects.toThrow("fetch failed");
  }

  test("runs the Go example, whose helper reports a failure and ends the cluster of a killed test", async ({
    skip,
  }) => {
    skip(...unlessInstalled("go"));
    mkdirSync(join(user.dir, "go"));
    for (const file of ["vitrine_test.go", "orders_test.go"]) writeExample(file, join(user.dir, "go"));
    Object.assign(user.env, GO_BUILD_ENV);
    expect(await run(`cd go\n${printedCommands("test-languages.md", "go get")}`)).toMatch(/^ok\s+orders/m);
    user.write(
      "go/broken_test.go",
      `package orders
       import ("fmt"; "testing"; "time")
       func TestFails(t *testing.T) { vitrine(t, "GET", "/topics/missing", "") }
       func TestReads(t *testing.T) {
         vitrine(t, "POST", "/topics/read/records", \`[{"key":"k","value":{"a":1}},{"key_b64":"/w==","tombstone":true}]\`)
         for _, r := range records(t, "read", 2) { fmt.Printf("%q %x %s %t\\n", r.Key, r.KeyBytes, r.Value, r.Value == nil) }
       }
       func TestHangs(t *testing.T) { fmt.Println(vitrineURL); time.Sleep(time.Hour) }`,
    );
    await run("cd go; go test -c");
    expect(await run("go/orders.test -test.run Fails", 1)).toContain("Client errors, newest first");
    const read = (await run("go/orders.test -test.run Reads")).split("\n");
    expect(read).toEqual(expect.arrayContaining(['"k"  {"a":1} false', '"" ff  true']));
    await expectClusterToEndWith("go/orders.test -test.run Hangs");
  });

  test.for([
    ["OrdersTest", kafkaJars, 1],
    ["ShopTest", springJars, 2],
  ] as const)("runs the Java example %s", async ([name, findJars, count], { skip }) => {
    const jars = findJars();
    if (!jars.ok) return skip(jars.reason);
    const junit = mavenJars("junit", "JUnit", [
      `org.junit.platform:junit-platform-console-standalone:${JUNIT_VERSION}`,
    ]);
    if (!junit.ok) return skip(junit.reason);
    for (const file of ["Vitrine.java", `${name}.java`]) writeExample(file, user.dir);
    const classPath = `-cp '${jars.classPath}:${junit.classPath}:classes'`;
    await run(`javac ${JDK_TOOL_FLAGS.join(" ")} ${classPath} -d classes Vitrine.java ${name}.java`);
    const launcher = `org.junit.platform.console.ConsoleLauncher execute --select-class ${name}`;
    expect(await run(`java ${JAVA_FLAGS.join(" ")} ${classPath} ${launcher}`)).toContain(`${count} tests successful`);
  });

  test("the Java helper ends the cluster of a killed JVM", async ({ skip }) => {
    skip(...unlessInstalled("javac"));
    writeExample("Vitrine.java", user.dir);
    user.write(
      "Hangs.java",
      `class Hangs {
         public static void main(String[] args) throws Exception {
           System.out.println(Vitrine.URL);
           Thread.sleep(3_600_000);
         }
       }`,
    );
    await run(`javac ${JDK_TOOL_FLAGS.join(" ")} -d classes Vitrine.java Hangs.java`);
    await expectClusterToEndWith("java -cp classes Hangs");
  });
});
