/** The package `vitrine` as users install it, in empty folders outside the checkout, following the manual. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import kafkajs from "kafkajs";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { followPage } from "../../fixtures/browser/follow-page.ts";
import { type CodeBlock, codeBlocks, printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { writeExample } from "../../fixtures/manual/testing-example.ts";
import {
  INSTALL_TIMEOUT_MS,
  packCheckout,
  snapshotRepository,
  UserProject,
} from "../../fixtures/manual/user-project.ts";
import { nodeDirectory } from "./platforms/downloads.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";
import { testStreamsPackage } from "./streams-tests.ts";

const { Kafka, logLevel } = kafkajs;
/** Excluding better-sqlite3, which contains SQLite for every platform. */
const INSTALLED_BYTES_MAX = 25e6;
const NODE_DIR = dirname(process.execPath);
const OLDER_NODES = ["20.20.2", "22.21.0", "24.24.0"];
const PUBLINT = "publint@0.3.25";
const ATTW = "@arethetypeswrong/cli@0.18.6";
const PRINTED_URL = "git+file:///path/to/vitrine";
const TARBALL = "the tarball";
const GIT_URL = "the git URL";
const PNPM = "dist/vitrine.git, with pnpm";
/** Without npx, so that signals go to the command itself. */
const VITRINE = "node_modules/.bin/vitrine";
/** Prints the cluster's addresses and keeps running, as a test runner would. */
const PROGRAM = `
import { startVitrine } from "vitrine";
const kafka = await startVitrine();
await fetch(kafka.url + "/topics/before/values", { method: "POST", body: "gone soon" });
await kafka.reset();
console.log(JSON.stringify(kafka));
setInterval(() => {}, 1000);
`;

const projects = new Map<string, UserProject>();
let dir: string;
let tarballPath: string;

beforeAll(() => void (dir = mkdtempSync(join(tmpdir(), "vitrine-package-"))));
beforeAll(installFromGitUrl, INSTALL_TIMEOUT_MS);
beforeAll(installBuiltPackages, INSTALL_TIMEOUT_MS);
afterEach(async () => {
  for (const project of projects.values()) {
    await project.stopAll();
    rmSync(join(project.dir, "data"), { recursive: true, force: true });
  }
});
afterAll(async () => {
  const unfinished = [...projects.values()].flatMap((project) => project.describeRunning());
  for (const project of projects.values()) await project.stopAll();
  rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  if (unfinished.length > 0) throw new Error(`These commands did not finish:\n${unfinished.join("\n")}`);
});

function createProject(name: string): UserProject {
  const project = new UserProject(join(dir, `project-${projects.size}`), NODE_DIR);
  projects.set(name, project);
  return project;
}

async function install(source: string, script: string): Promise<void> {
  await createProject(source).run(script);
}

async function installFromGitUrl(): Promise<void> {
  const script = `npm init -y\n${printedCommands("install.md", PRINTED_URL)}`;
  const url = snapshotRepository(join(dir, "repository.git"));
  // The default of Git for Windows.
  const crlf = "export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=core.autocrlf GIT_CONFIG_VALUE_0=true";
  await install(GIT_URL, `${crlf}\n${script.replaceAll(PRINTED_URL, url)}`);
}

async function installBuiltPackages(): Promise<void> {
  const { tarball, gitUrl } = await packCheckout(createProject("the build"));
  tarballPath = tarball;
  const fromTarball = printedCommands("install.md", ".tgz").replace(/\S+\.tgz/, tarball);
  await install(TARBALL, `npm init -y\n${fromTarball}`);
  await install(PNPM, `npm init -y\nnpx -y pnpm@12 add ${gitUrl}`);
}

function bytesOf(path: string): number {
  if (!statSync(path).isDirectory()) return statSync(path).size;
  return readdirSync(path).reduce((sum, name) => sum + bytesOf(join(path, name)), 0);
}

const isListening = (url: string) =>
  fetch(url).then(
    () => true,
    () => false,
  );
const untilStopped = (url: string) => waitFor(async () => !(await isListening(url)), { what: `${url} to close` });

test.each([TARBALL, GIT_URL, PNPM])(
  "from %s, startVitrine() serves clients and stops with its parent",
  async (source) => {
    const project = projects.get(source)!;
    project.write("program.mjs", PROGRAM);
    const program = project.start("exec node program.mjs");
    await program.prints("}\n");
    const { bootstrapServers, url } = JSON.parse(program.stdout()) as { bootstrapServers: string; url: string };
    const producer = new Kafka({ brokers: bootstrapServers.split(","), logLevel: logLevel.NOTHING }).producer();
    await producer.connect();
    await producer.send({ topic: "orders", messages: [{ key: "7", value: "seven" }] });
    await producer.disconnect();
    const read = await fetch(`${url}/topics/orders/records?offset=earliest`);
    expect(await read.json()).toMatchObject({ records: [{ key: "7", value: "seven" }] });
    expect((await fetch(`${url}/topics/before`)).status).toBe(404);
    expect(await (await fetch(url, { headers: { accept: "text/html" } })).text()).toContain("<title>Vitrine");
    expect(await (await fetch(`${url}/docs/getting-started`)).text()).toContain("Kill a broker");
    program.child.kill("SIGKILL");
    await Promise.all([untilStopped(url), program.closed]);
    expect(program.stderr()).toBe("");
  },
);

describe.each([TARBALL, GIT_URL])("installed from %s", (source) => {
  const user = () => projects.get(source)!;

  test("the installation is small", () => {
    const modules = join(user().dir, "node_modules");
    expect(bytesOf(modules) - bytesOf(join(modules, "better-sqlite3"))).toBeLessThan(INSTALLED_BYTES_MAX);
  });

  test("Getting started works as printed", async () => {
    const blocks = codeBlocks("getting-started.md").slice(1);
    // One installation runs the KafkaJS version of the page's client, and the commands that run it.
    const clientAt = (page: CodeBlock[]) => page.findIndex(({ code }) => code.startsWith("// client.mjs"));
    const others = codeBlocks("compatibility.md");
    if (source === GIT_URL) blocks.splice(clientAt(blocks), 2, ...others.slice(clientAt(others)).slice(0, 2));
    const page = await followPage(user(), blocks);
    expect(page.outputOf("offset=earliest")).toMatch(/"value":"from curl"/);
    expect(page.outputOf("groups describe")).toContain("billing");
    expect(page.outputOf("vitrine open")).toContain(`${page.gateway}/?ticket=`);
    const partitions = page.outputOf("/kill").matchAll(/^\d +(\S+) +\d+ +\S+ +(\S+) +\d+ +\d+$/gm);
    const leadersAndIsr = Array.from(partitions, ([, leader, isr]) => `${leader} ${isr}`);
    expect(leadersAndIsr).toEqual(Array(3).fill(expect.stringMatching(/^[23] (2,3|3,2)$/)));
    expect(await isListening(page.gateway)).toBe(false);
  });

  test("the example applications start as printed, and their origin may load the client", async () => {
    const [start, copy] = printedCommands("messaging.md", "cp -R").split(/(?=^cp -R)/m);
    const { gateway } = await followPage(user(), [{ language: "sh", code: start! }]);
    const origin = "http://localhost:5173";
    for (const [path, text] of [
      ["/client.js", "connect"],
      ["/stores.js", "latestStore"],
      ["/queues.js", "openQueue"],
      ["/topics/board", "compact"],
    ] as const) {
      const response = await fetch(gateway + path, { headers: { origin } });
      expect(response.headers.get("access-control-allow-origin")).toMatch(/^(\*|http:\/\/localhost:5173)$/);
      expect(await response.text()).toContain(text);
    }
    const store = `B=${gateway} sh metrics.sh store metrics.db`;
    await user().run(copy + store);
    expect((await fetch(`${gateway}/topics/metrics`)).status).toBe(200);
  });

  test("the init file and the vitest example of Kafka in your tests work as printed", async () => {
    const blocks = codeBlocks("testing.md");
    const initFile = blocks.findIndex(({ language }) => language === "yaml");
    await followPage(user(), blocks.slice(initFile, initFile + 3));
    // The workspace's vitest and Kafka client stand in for the user's.
    const project = join(user().dir, "tests");
    mkdirSync(join(project, "node_modules/@platformatic"), { recursive: true });
    writeExample("orders.test.ts", project);
    symlinkSync(join(ROOT, "node_modules/vitest"), join(project, "node_modules/vitest"));
    symlinkSync(join(ROOT, "e2e/node_modules/@platformatic/kafka"), join(project, "node_modules/@platformatic/kafka"));
    const run = await runCommand("vitest", ["run", "--root", project], { cwd: project });
    expect(run.exitCode, run.output).toBe(0);
  });

  test("every library entry loads with import and with require", async () => {
    symlinkSync(join(ROOT, "e2e/node_modules/react"), join(user().dir, "node_modules/react"));
    // This fails if the optional peer dependency was installed.
    symlinkSync(join(ROOT, "e2e/node_modules/@playwright"), join(user().dir, "node_modules/@playwright"));
    const entries = JSON.stringify([
      "vitrine",
      "vitrine/playwright",
      "vitrine/browser",
      "vitrine/queues",
      "vitrine/react",
      "vitrine/connect",
    ]);
    user().write(
      "entries.cjs",
      `for (const name of ${entries})
         import(name).then((esm) => console.log(Object.keys(esm).join() === Object.keys(require(name)).sort().join()));`,
    );
    expect((await user().run("node --no-experimental-require-module entries.cjs")).stdout).toBe("true\n".repeat(6));
  });

  test("a custom connector is typed and can be tested without a cluster, as the manual shows", async () => {
    const project = join(user().dir, "connector");
    mkdirSync(project);
    const manual = readFileSync(join(ROOT, "apps/docs/connect/connect.md"), "utf8");
    const block = (beginning: string) => new RegExp(`${beginning}[\\s\\S]*?(?=\`\`\`)`).exec(manual)![0];
    writeFileSync(join(project, "package.json"), '{ "type": "module" }');
    writeFileSync(join(project, "tick.js"), block('export default \\{\\n  name: "Tick"'));
    writeFileSync(
      join(project, "try.mjs"),
      `${block('import \\{ startSource \\} from "vitrine/connect"')}\nconsole.log("came:", records.length);`,
    );
    expect((await user().run("node connector/try.mjs")).stdout).toContain("came: 3");
    writeFileSync(
      join(project, "typed.mts"),
      `import { defineSource } from "vitrine/connect";
     import { startVitrine } from "vitrine";
     import { connect, type Problem } from "vitrine/browser";
     import { useLatest, useStatus } from "vitrine/react";
     import { worker } from "vitrine/queues";
     export const retryAt = (problem: Problem) => problem.side_effects === "none" && problem.current_version?.length;
     export const votes: Promise<number | undefined> = useLatest<number>(connect(), "a").update("k", (n = 0) => n + 1);
     export const done: Promise<void> = worker<{ to: string }>("mail", (job) => job.value.to, { url: "/" }).done;
     export const state: string = useStatus(connect("http://127.0.0.1")).state;
     export default defineSource({
       name: "Typed", version: "1", type: "source", doc: "", config: { every: { type: "int", doc: "" } },
       task: ({ every }) => ({ poll: async () => { const ms: number = every; return ms > 0 ? [] : undefined; } }),
     });
     export const url: Promise<string> = startVitrine().then(({ connectUrl }) => connectUrl);
     export { connect };`,
    );
    const flags = "--ignoreConfig --noEmit --strict --module nodenext --target esnext --lib esnext,dom --types node";
    const roots = ["--typeRoots", join(ROOT, "node_modules/@types")];
    const run = await runCommand("tsc", [...flags.split(" "), ...roots, "typed.mts"], { cwd: project });
    expect(run.exitCode, run.output).toBe(0);
  });

  test("CommonJS programs such as Jest can require it, with types", async () => {
    const project = user().dir;
    writeFileSync(
      join(project, "old.cts"),
      `import { startVitrine } from "vitrine";
     import { startSource } from "vitrine/connect";
     import { connect } from "vitrine/browser";
     void startVitrine().then(async (kafka) => {
       console.log(typeof startSource, typeof connect, (await fetch(kafka.url + "/topics")).status);
       await kafka.stop();
     });`,
    );
    const flags =
      "--ignoreConfig --strict --module node16 --target es2022 --lib es2022,esnext.disposable,dom --types node";
    const roots = ["--typeRoots", join(ROOT, "node_modules/@types")];
    const compiled = await runCommand("tsc", [...flags.split(" "), ...roots, "old.cts"], { cwd: project });
    expect(compiled.exitCode, compiled.output).toBe(0);
    const run = await user().run("node --no-experimental-require-module old.cjs");
    expect(run.stdout).toContain("function function 200");
  });
});

// It follows the measurement of the size, because its cluster writes its compile cache into the installation.
test("The scripts of the browser client reference work as printed", async () => {
  await followPage(projects.get(TARBALL)!, codeBlocks("browser-reference.md"));
});

test("the build has LF line endings although git is set to convert them, and lists the bundled packages", () => {
  const read = (file: string) =>
    readFileSync(join(projects.get(GIT_URL)!.dir, "node_modules/vitrine/dist", file), "utf8");
  expect(read("examples/metrics.sh")).not.toContain("\r");
  expect(read("THIRD-PARTY-NOTICES.txt")).toMatch(/^fastify \d/m);
});

test("publint and Are The Types Wrong find no fault in the tarball, with any module resolution", async () => {
  await projects.get(TARBALL)!.run(`npx -y ${PUBLINT} --strict '${tarballPath}'; npx -y ${ATTW} '${tarballPath}'`);
});

describe("vitrine/streams", () => {
  testStreamsPackage(() => projects.get(TARBALL)!);
});

describe.each(OLDER_NODES)("on Node %s", (version) => {
  const message = `Vitrine needs Node 26 or newer, but \\S+ is Node ${RegExp.escape(version)}\\. Install [^\\n]+\\n`;
  const node = async () => `'${await nodeDirectory(version)}/node'`;

  test.each([TARBALL, GIT_URL])("the command from %s prints only the required version", async (source) => {
    const { stdout, stderr } = await projects.get(source)!.run(`${await node()} ${VITRINE} up`, 1);
    expect(stderr).toMatch(new RegExp(`^vitrine: ${message}$`));
    expect(stdout).toBe("");
  });

  test.each(["vitrine", "vitrine/playwright", "vitrine/connect", "vitrine/streams"])(
    "%s names the required version",
    async (name) => {
      for (const load of ["import", "require"]) {
        const { stderr } = await projects.get(TARBALL)!.run(`${await node()} -e '${load}("${name}")'`, 1);
        expect(stderr).toMatch(new RegExp(`^Error: ${message}`, "m"));
      }
    },
  );
});

test("a Node without Temporal is rejected by the command and by a library", async () => {
  for (const args of [`${VITRINE} --version`, `-e 'require("vitrine/streams")'`]) {
    const { stderr } = await projects.get(TARBALL)!.run(`node --no-harmony-temporal ${args}`, 1);
    expect(stderr).toContain("Vitrine needs a Node with the Temporal API");
  }
});

describe("the installed command", () => {
  const user = () => projects.get(GIT_URL)!;

  async function startCluster(command: string) {
    const shell = user().start(`exec ${command} up --ephemeral --brokers 1 --port 0`);
    await shell.prints("Kafka  ");
    return { shell, url: /http:\/\/[\d.:]+/.exec(shell.stdout())![0] };
  }

  test("exec passes on standard input and the exit code", async () => {
    const { stdout, stderr } = await user().run(`echo piped | ${VITRINE} exec -- sh -c 'cat; exit 7'`, 7);
    expect(stdout).toBe("piped\n");
    expect(stderr).toBe("");
  });

  test.each(["SIGINT", "SIGTERM"] as const)("%s stops the cluster cleanly", async (signal) => {
    const { shell, url } = await startCluster(VITRINE);
    shell.child.kill(signal);
    expect(await shell.closed).toEqual({ code: 0, signal: null });
    expect(await isListening(url)).toBe(false);
  });

  test("exec forwards SIGINT once", async () => {
    // The command exits with the number of signals when its input ends.
    user().write(
      "count.cjs",
      `let count = 0;
       process.on("SIGINT", () => console.log("interrupt", ++count));
       process.stdin.on("end", () => process.exit(count)).resume();
       console.log("started");`,
    );
    const shell = user().start(`exec ${VITRINE} exec -- node count.cjs`);
    await shell.prints("\n");
    shell.child.kill("SIGINT");
    await shell.prints("interrupt 1");
    // A duplicate would arrive while another command makes the same round trip.
    await user().run(`${VITRINE} --version`);
    shell.child.stdin.end();
    expect(await shell.closed).toEqual({ code: 1, signal: null });
  });

  test.each([VITRINE, "npx vitrine"])("the cluster stops when %s is killed", async (command) => {
    const { shell, url } = await startCluster(command);
    shell.child.kill("SIGKILL");
    await shell.closed;
    expect(await isListening(url)).toBe(false);
  });

  test("explains an installation whose build script did not run", async () => {
    const unbuilt = "unbuilt/apps/vitrine";
    await user().run(`mkdir -p ${unbuilt}; cp node_modules/vitrine/package.json unbuilt`);
    await user().run(`cp -R node_modules/vitrine/apps/vitrine/scripts ${unbuilt}`);
    expect((await user().run(`node ${unbuilt}/scripts/vitrine.js`, 1)).stderr).toContain("--ignore-scripts=false");
  });
});
