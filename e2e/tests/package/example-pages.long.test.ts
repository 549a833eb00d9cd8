/** The manual's Next.js dashboard and token stream, with the installed package. Only the ports differ. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Browser } from "@playwright/test";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildPackage } from "../../../apps/vitrine/src/build-package.ts";
import { writePackage } from "../../../apps/vitrine/src/write-package.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { startFileServer } from "../../fixtures/connect/file-server.ts";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { INSTALL_TIMEOUT_MS, UserProject } from "../../fixtures/manual/user-project.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { launchChromium } from "../../tools/chromium.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-pages-"));
const examples = new UserProject(join(dir, "project/examples"), dirname(process.execPath));
const stack = new AsyncDisposableStack();
const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 60_000 });
let cluster: RunningCluster;
let browser: Browser;
let staticSite: string;
let nextPort: number;

beforeAll(async () => {
  stack.defer(() => rmSync(dir, { recursive: true, force: true }));
  await buildPackage(join(dir, "stage/dist"));
  const { tarball } = writePackage(join(dir, "stage"));
  await examples.run(`cd ..; npm init -y; npm install '${tarball}'; cp -R node_modules/vitrine/dist/examples .`);
  const read = (name: string) =>
    readFileSync(join(examples.dir, name), "utf8").replaceAll("http://127.0.0.1:8080", cluster.url);
  staticSite = `http://localhost:${stack.use(await startFileServer(read)).port}`;
  [nextPort] = (await freePorts(1)) as [number];
  const origins = [staticSite, `http://localhost:${nextPort}`].flatMap((site) => ["--allow-origin", site]);
  cluster = stack.use(await startCluster({ args: ["--brokers", "1", ...origins] }));
  Object.assign(examples.env, { B: cluster.url, NEXT_PUBLIC_VITRINE_URL: cluster.url, NEXT_TELEMETRY_DISABLED: "1" });
  browser = stack.use(await launchChromium());
  stack.defer(() => examples.stopAll());
}, INSTALL_TIMEOUT_MS);
afterAll(() => stack.disposeAsync());

test("the dashboard continues after its server-rendered records", { timeout: INSTALL_TIMEOUT_MS }, async () => {
  const write = (totals: Record<string, number | null>) => {
    const records = Object.entries(totals).map(([key, value]) =>
      value === null ? { key, tombstone: true } : { key, value },
    );
    return cluster.json("/topics/tills/records", { method: "POST", body: JSON.stringify(records) });
  };
  const commands = printedCommands("messaging.md#example-applications", "next build")
    .replace("5173", String(nextPort))
    .trim()
    .split("\n");
  await examples.run(commands.slice(0, -1).join("\n"));
  await examples.start(commands.at(-1)!).prints("Ready");
  await createTopic(cluster, "tills", { partitions: 3 });
  await write({ a: 1, b: 1, c: 1 });
  await write({ a: 2 });

  await using page = await browser.newPage();
  const errors: Error[] = [];
  page.on("pageerror", (error) => errors.push(error));
  const rows = async (name: string) =>
    (await page.getByRole("region", { name }).getByRole("listitem").allTextContents()).toSorted();
  const scripts = Promise.withResolvers<void>();
  await page.route("**/*.js", (route) => scripts.promise.then(() => route.continue()));
  await page.goto(`http://localhost:${nextPort}/`, { waitUntil: "commit" });
  await eventually(() => rows("Totals")).toEqual(["a: 2", "b: 1", "c: 1"]);

  // These are written after the first paint and before any script has loaded.
  await write({ b: 2, c: null, d: 1 });
  scripts.resolve();
  await eventually(() => page.getByRole("status").textContent()).toBe("live");
  await write({ d: 2 });
  await eventually(() => rows("Totals")).toEqual(["a: 2", "b: 2", "d: 2"]);
  const changes = ["a: 1", "a: 2", "b: 1", "b: 2", "c: 1", "c: closed", "d: 1", "d: 2"];
  await eventually(() => rows("Changes")).toEqual(changes);
  expect(errors).toEqual([]);
});

test("the token stream survives a reload and a broker kill, and shows when it has ended", async () => {
  await using page = await browser.newPage();
  const shown = () => page.locator("[role=status], main").allTextContents();
  await page.goto(`${staticSite}/answer.html?id=mine`);
  const writer = examples.start("node answer.mjs mine");
  writer.child.stdin.write("one ");
  await eventually(shown).toEqual(["Writing", "one "]);
  await examples.run(printedCommands("messaging.md#example-applications", "answer.mjs"));

  writer.child.stdin.write("two ");
  await page.reload();
  await eventually(shown).toEqual(["Writing", "one two "]);
  await cluster.control("/brokers/1/kill");
  writer.child.stdin.end("three");
  await cluster.control("/brokers/1/restart");
  await eventually(shown).toEqual(["Ended", "one two three"]);
  expect(await writer.closed).toMatchObject({ code: 0 });
  await page.reload();
  await eventually(shown).toEqual(["Ended", "one two three"]);
});
