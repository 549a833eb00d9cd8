/** The code that a start loads. Start-up time and memory follow it, and it is the same on every machine. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { checkoutBuild } from "@vitrine/app-vitrine/checkout-build";
import { readChunks } from "@vitrine/app-vitrine/chunk-file";
import { keepDigits } from "@vitrine/connect/plugin";
import { parseSync, Visitor } from "rolldown/utils";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";

const build = await checkoutBuild();
const chunks = new Map([...readChunks(build)].filter(([name]) => name.endsWith(".cjs")));

/** Parts of source paths. */
const ON_DEMAND = [
  "operations/src/lab/scenarios/",
  "routes/search.ts",
  "routes/security/users.ts",
  "@fastify/swagger/",
  "@fastify/static/",
  "/string-width/",
  "files/csv/csv-reader.ts",
  "sql/src/planner/",
];

/** Runs in every thread, and logs each chunk that it runs. */
const RECORDER = `
const { Script } = require("node:vm");
const program = () => process.argv[2] === "topics" ? "command" : process.argv[1];
const log = (name) => require("node:fs").appendFileSync(__filename + ".log", JSON.stringify([program(), name]) + ",");
require("node:vm").Script = function (source, options) {
  if (options?.filename?.endsWith(".cjs")) log(options.filename);
  return new Script(source, options);
};
process.on("exit", () => process.moduleLoadList.some((name) => name.includes("undici")) && log("undici"));
`;

/** The chunks of each program, until the first write. Those of a short command are under `command`. */
async function loadedBy(brokers: number): Promise<Map<string, Set<string>>> {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-loaded-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const recorder = join(dir, "recorder.cjs");
  writeFileSync(recorder, RECORDER);
  const args = ["--brokers", String(brokers), "--topic", "orders:3"];
  const env = { NODE_OPTIONS: `--require ${JSON.stringify(recorder)}` };
  {
    await using cluster = await startCluster({ entry: join(build, "vitrine.js"), ephemeral: brokers === 1, args, env });
    expect((await cluster.fetch("/topics/orders/values", { method: "POST", body: "first" })).status).toBe(201);
    const command = [join(build, "vitrine.js"), "topics", "list", "--url", cluster.url];
    execFileSync(process.execPath, command, { env: { ...process.env, ...env } });
  }
  const loads = JSON.parse(`[${readFileSync(`${recorder}.log`, "utf8").slice(0, -1)}]`) as [string, string][];
  const byProgram = Map.groupBy(loads, ([program]) => basename(program, ".js"));
  return new Map([...byProgram].map(([program, all]) => [program, new Set(all.map(([, file]) => basename(file)))]));
}

/** The bundler writes each module's path in a comment above its code. */
function areasIn(sources: readonly string[]): string[] {
  const modules = sources.flatMap((source) => source.match(/^\/\/ \S+$/gm) ?? []);
  return ON_DEMAND.filter((area) => modules.some((path) => path.includes(area)));
}

test.each([
  [1, { vitrine: 5_000, "storage-thread": 400, command: 350 }],
  [3, { vitrine: 550, broker: 4_900, "gateway-main": 4_700 }],
])("a start with --brokers %i loads no optional area, and at most these kilobytes: %j", async (brokers, limits) => {
  expect(areasIn([...chunks.values()])).toEqual(ON_DEMAND);
  const loaded = await loadedBy(brokers);
  for (const [program, kilobytesMax] of Object.entries(limits)) {
    const names = [...loaded.get(program)!];
    expect(names, `${program} uses fetch, which compiles a WebAssembly parser`).not.toContain("undici");
    const sources = names.map((name) => chunks.get(name)!);
    expect.soft(areasIn(sources), program).toEqual([]);
    expect.soft(sources.join("").length / 1000, program).toBeLessThan(kilobytesMax);
  }
});

test("no chunk calls import(), which fails in cached code", () => {
  const found: string[] = [];
  for (const [name, source] of [...chunks].filter(([, text]) => /\bimport\(/.test(text)))
    new Visitor({ ImportExpression: () => void found.push(name) }).visit(parseSync(name, source).program);
  expect(found).toEqual([]);
});

test("no chunks require each other in a cycle, in which one would see unfinished exports", () => {
  const remaining = new Map(
    [...chunks].map(([name, source]) => [
      name,
      [...source.matchAll(/^(?:\w+ \S+ = )?require\("\.\/([^"]+)/gm)].map((match) => match[1]!),
    ]),
  );
  expect([...remaining.values()].flat().length).toBeGreaterThan(chunks.size);
  for (let before = 0; before !== remaining.size;) {
    before = remaining.size;
    for (const [name, required] of remaining) if (!required.some((one) => remaining.has(one))) remaining.delete(name);
  }
  expect([...remaining.keys()]).toEqual([]);
});

test("vitrine/connect sees the digits that another copy of it keeps", async () => {
  type Library = typeof import("@vitrine/connect/plugin");
  const built = (await import(pathToFileURL(join(build, "own-connectors.js")).href)) as Library;
  const holder = keepDigits({ id: 2 ** 53 }, "id", "9007199254740993");
  expect(built.exactDigits(holder, "id")).toBe("9007199254740993");
});
