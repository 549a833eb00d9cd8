/** The package `vitrine`, installed as its users install it: from the tarball with npm, from a git address with pnpm, outside the checkout. */
import { type ChildProcess, spawn } from "node:child_process";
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
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../fixtures/cluster.ts";
import { writeExample } from "../fixtures/testing-example.ts";
import { ROOT, runCommand } from "../run-command.ts";

const { Kafka, logLevel } = kafkajs;
const NODE = join(ROOT, "node_modules/.bin/node");
/** Beyond better-sqlite3, which brings SQLite for every system. */
const INSTALLED_BYTES_MAX = 25e6;
/** Says where the cluster is and lives on, as a test runner would. */
const PROGRAM = `
import { startVitrine } from "vitrine";
const kafka = await startVitrine();
await fetch(kafka.url + "/topics/before/values", { method: "POST", body: "gone soon" });
await kafka.reset();
console.log(JSON.stringify(kafka));
setInterval(() => {}, 1000);
`;

/** For the example of the manual's page, which the workspace's own vitest runs. */
const KAFKAJS = `kafkajs@${(createRequire(import.meta.url)("kafkajs/package.json") as { version: string }).version}`;

let dir: string;
let tarball: string;
let gitAddress: string;

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), "vitrine-package-"));
  const packed = await runCommand("node", ["apps/vitrine/src/package.ts"]);
  expect(packed.exitCode, packed.output).toBe(0);
  tarball = /^\S+\.tgz/m.exec(packed.output)![0];
  gitAddress = /^git\+file:\S+/m.exec(packed.output)![0];
});
afterAll(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));

function bytesOf(path: string): number {
  if (!statSync(path).isDirectory()) return statSync(path).size;
  return readdirSync(path).reduce((sum, name) => sum + bytesOf(join(path, name)), 0);
}

async function install(name: string, command: readonly string[]): Promise<string> {
  const project = join(dir, name);
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), `{ "name": "${name}", "version": "1.0.0", "type": "module" }`);
  writeFileSync(join(project, "program.js"), PROGRAM);
  const [program, ...args] = command;
  const run = await runCommand(program!, args, { cwd: project });
  expect(run.exitCode, run.output).toBe(0);
  return project;
}

async function firstLine(child: ChildProcess): Promise<{ bootstrapServers: string; url: string }> {
  for await (const line of createInterface({ input: child.stdout! })) return JSON.parse(line);
  throw new Error("the program ended without a word");
}

test.each([
  ["npm", () => ["npm", "install", "--no-audit", "--no-fund", tarball, KAFKAJS]],
  ["pnpm", () => ["npx", "-y", "pnpm@12", "add", gitAddress]],
] as const)(
  "installed with %s it does the main job, and ends with the program that started it",
  async (name, command) => {
    const project = await install(name, command());
    if (name === "npm") {
      const modules = join(project, "node_modules");
      expect(bytesOf(modules) - bytesOf(join(modules, "better-sqlite3"))).toBeLessThan(INSTALLED_BYTES_MAX);
    }
    const child = spawn(NODE, ["program.js"], { cwd: project, stdio: ["ignore", "pipe", "inherit"] });
    try {
      const { bootstrapServers, url } = await firstLine(child);
      const kafka = new Kafka({ brokers: bootstrapServers.split(","), logLevel: logLevel.NOTHING });
      const producer = kafka.producer();
      await producer.connect();
      await producer.send({ topic: "orders", messages: [{ key: "7", value: "seven" }] });
      await producer.disconnect();
      const read = await fetch(`${url}/topics/orders/records?offset=earliest`);
      expect(await read.json()).toMatchObject({ records: [{ key: "7", value: "seven" }] });
      expect((await fetch(`${url}/topics/before`)).status).toBe(404);
      expect(await (await fetch(url, { headers: { accept: "text/html" } })).text()).toContain("<title>Vitrine");
      child.kill("SIGKILL");
      await waitFor(
        () =>
          fetch(url).then(
            () => false,
            () => true,
          ),
        { what: "the cluster to end with its program" },
      );
    } finally {
      child.kill("SIGKILL");
    }
  },
);

test("the example for vitest passes as printed", async () => {
  const project = join(dir, "npm");
  writeExample("orders.test.ts", project);
  symlinkSync(join(ROOT, "node_modules/vitest"), join(project, "node_modules/vitest"));
  const run = await runCommand("vitest", ["run", "--root", project], { cwd: project });
  expect(run.exitCode, run.output).toBe(0);
});

test("a connector of one's own is typed, and tested without a cluster, as the manual has it", async () => {
  const project = join(dir, "npm");
  const manual = readFileSync(join(ROOT, "apps/docs/connect.md"), "utf8");
  const block = (beginning: string) => new RegExp(`${beginning}[\\s\\S]*?(?=\`\`\`)`).exec(manual)![0];
  writeFileSync(join(project, "tick.js"), block('export default \\{\\n  name: "Tick"'));
  writeFileSync(
    join(project, "try.js"),
    `${block('import \\{ startSource \\} from "vitrine/connect"')}\nconsole.log("came:", records.length);`,
  );
  expect((await runCommand("node", ["try.js"], { cwd: project })).output).toContain("came: 3");
  writeFileSync(
    join(project, "typed.ts"),
    `import { defineSource } from "vitrine/connect";
     import { startVitrine } from "vitrine";
     import { connect } from "vitrine/browser";
     export default defineSource({
       name: "Typed", version: "1", type: "source", doc: "", config: { every: { type: "int", doc: "" } },
       task: ({ every }) => ({ poll: async () => { const ms: number = every; return ms > 0 ? [] : undefined; } }),
     });
     export const url: Promise<string> = startVitrine().then(({ connectUrl }) => connectUrl);
     export { connect };`,
  );
  const flags = "--ignoreConfig --noEmit --strict --module nodenext --target esnext --lib esnext,dom --types node";
  const roots = ["--typeRoots", join(ROOT, "node_modules/@types")];
  const run = await runCommand("tsc", [...flags.split(" "), ...roots, "typed.ts"], { cwd: project });
  expect(run.exitCode, run.output).toBe(0);
});

test("programs that cannot load modules, Jest among them, require it, and are typed", async () => {
  const project = join(dir, "npm");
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
  const run = await runCommand("node", ["--no-experimental-require-module", "old.cjs"], { cwd: project });
  expect(run.output).toContain("function function 200");
});
