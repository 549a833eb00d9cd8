/** `--topic`, `--init` and `VITRINE_INIT` on real clusters: first start, later starts, crashes and resets. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { tlsFetch } from "@vitrine/security/authentication";
import { afterAll, expect, test, vi } from "vitest";
import { ClusterApi } from "../../../apps/server/src/api-client/cluster-api.ts";
import { SqlRun } from "../../../apps/server/src/init/apply-sql.ts";
import { loadDeclared } from "../../../apps/server/src/init/load-declared.ts";
import type * as Library from "../../../apps/vitrine/src/index.ts";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { codeBlocks, commandLine } from "../../fixtures/cluster/command-line.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-init-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const { run, start, shell } = await commandLine(() => ({ cwd: dir }));
const library = pathToFileURL(join(dirname(await vitrineEntry()), "index.js")).href;
const { startVitrine } = (await import(library)) as typeof Library;

function initFile(name: string, content: string | object): string {
  writeFileSync(join(dir, name), typeof content === "string" ? content : JSON.stringify(content, null, 1));
  return join(dir, name);
}

const SECTION = "cli.md#declare-state-at-start-up";
const printedFile = (part: string) => codeBlocks(SECTION, "yaml").find((code) => code.includes(part))!;

const text = async (url: string, init?: RequestInit) => (await fetch(url, init)).text();
const values = (url: string, topic: string) => text(`${url}/topics/${topic}/values?limit=10000`);

test("the manual's examples run as printed", async () => {
  const example = printedFile("# init.yaml");
  initFile("init.yaml", example);
  const { code, stdout, stderr } = await shell(codeBlocks(SECTION, "sh").join(""), dir);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(stdout).toMatch(/^orders +6 .*\npayments +1 .*\n\{"id":1,"total":250\}\nNAME +orders\n.*\nPARTITIONS +6\n/m);

  initFile("init.yaml", example.replace("partitions: 6", "partitions: six"));
  const invalid = await run(["up", "--detach", "--port", "0", "--init", "init.yaml"]);
  expect(invalid.code).toBe(1);
  expect(invalid.stderr).toContain(codeBlocks(SECTION, "text")[0]);
  expect(existsSync(join(dir, "data"))).toBe(false);
});

test("with three brokers and --detach, an edited declaration fails the start and changes nothing", async () => {
  const records = Array.from({ length: 9 }, (_, n) => ({ key: `k${n}`, value: n }));
  const connector = { "connector.class": "FileStreamSink", topics: "kept", file: join(dir, "kept.txt") };
  const declare = (orders: object, config: object) => ({
    topics: [
      { name: "kept", records, ...orders },
      { name: "emptied", records },
    ],
    schemas: [{ subject: "other", schema: '"string"' }],
    connectors: [{ name: "sink", config }],
  });
  const up = async (content: object, code = 0) => {
    const args = [
      "--port",
      "0",
      "--data-dir",
      "three",
      "--topic",
      "flag:2:3",
      "--init",
      initFile("three.json", content),
    ];
    const started = await run(["up", "--detach", ...args]);
    expect(started.code, started.stderr).toBe(code);
    return { ...started, url: /(http:\S+)\/\?ticket/.exec(started.stdout)?.[1] ?? "" };
  };
  const down = () => run(["down", "--data-dir", "three"]);
  const snapshot = (url: string) =>
    Promise.all(
      ["kept/records", "kept/config", "_schemas/records"].map(async (path) =>
        (await text(`${url}/topics/${path}`)).replace(/"next":"[^"]*"/, ""),
      ),
    );
  try {
    const first = await up(declare({ partitions: 3 }, connector));
    expect(first.stdout).toContain("Wrote 9 seed records to kept");
    expect(JSON.parse(await text(`${first.url}/topics/flag`))).toMatchObject({ replication: 3, partitions: [{}, {}] });
    await text(`${first.url}/topics/emptied/records`, { method: "DELETE" });
    const before = await snapshot(first.url);
    await down();

    const changed = await up(declare({ partitions: 3, config: { "retention.ms": 1 } }, connector), 1);
    expect(changed.stderr).toMatch(/three\.json:3:3: topics\[0\]: .*retention\.ms.*--forget init/);
    const other = await up(declare({ partitions: 3 }, { ...connector, topics: "emptied" }), 1);
    expect(other.stderr).toContain("connector sink exists and differs in topics.");
    const second = await up(declare({ partitions: 3, records: [...records, { value: "new" }] }, connector));
    expect(second.stdout).not.toMatch(/Created|Wrote|Registered/);
    expect(await snapshot(second.url)).toEqual(before);
    expect(await values(second.url, "emptied")).toBe("");
  } finally {
    await down();
  }
});

test("seeding continues without duplicates after a failed start and after a kill", async () => {
  const dataDir = join(dir, "resumed");
  const seeds = Array.from({ length: 200 }, (_, n) => ({ value: `seed ${n}`, partition: n < 100 ? 0 : 1 }));
  // With this limit every record is a batch of its own.
  const topic = { name: "seeded", partitions: 2, config: { "max.message.bytes": 150 } };
  const args = (records: readonly object[]) => [
    "--brokers",
    "1",
    "--init",
    initFile("seeds.json", { topics: [{ ...topic, records }] }),
  ];
  const up = ["up", "--port", "0", "--data-dir", dataDir];
  const failed = await run([...up, ...args(seeds.with(20, { value: "x".repeat(200), partition: 0 }))]);
  expect(failed.code).toBe(1);
  expect(failed.stderr).toMatch(/seeds\.json:\d+:\d+: topics\[0\]\.records\[20\]: /);

  const progressFile = () => readdirSync(dataDir).find((name) => /^seeding-\w+\.json$/.test(name));
  const file = join(dataDir, progressFile()!);
  const atFailure = readFileSync(file, "utf8");
  const killed = start([...up, ...args(seeds)]);
  const hasAdvanced = () => !existsSync(file) || !readFileSync(file, "utf8").includes('"written": 20,');
  expect(atFailure).toContain('"written": 20,');
  await waitFor(hasAdvanced, { what: "seeding to continue", everyMs: 2 });
  killed.child.kill("SIGKILL");
  await killed.finished;

  await using cluster = await startCluster({ dataDir, args: args(seeds) });
  expect(await values(cluster.url, "seeded")).toBe(seeds.map(({ value }) => `${value}\n`).join(""));
  expect(progressFile()).toBeUndefined();
});

test.each([1, 3])("reset() restores the declared state with %i broker(s)", async (brokers) => {
  const source = initFile(`source-${brokers}.txt`, "line\n");
  await using vitrine = await startVitrine({
    brokers,
    topics: ["lines:2"],
    init: {
      schemas: [{ subject: "counts-value", schema: '"long"' }],
      topics: [{ name: "counts", records: [{ value: 7 }] }],
      connectors: [{ name: "source", config: { "connector.class": "FileStreamSource", file: source, topic: "lines" } }],
    },
  });
  const expectDeclared = async () => {
    expect(await text(`${vitrine.url}/topics/counts/values?value_format=schema`)).toBe("7\n");
    expect(JSON.parse(await text(`${vitrine.url}/topics/lines`))).toMatchObject({ partitions: [{}, {}] });
    await expect.poll(() => values(vitrine.url, "lines")).toBe('"line"\n');
  };
  await expectDeclared();
  for (const topic of ["counts", "extra"])
    await text(`${vitrine.url}/topics/${topic}/values`, { method: "POST", body: "8" });
  await vitrine.reset();
  await expectDeclared();
  expect((await fetch(`${vitrine.url}/topics/extra`)).status).toBe(404);
});

test("startVitrine() fails with the declaration that the cluster rejected", async () => {
  const schemas = [{ subject: "t-value", schema: '"long"' }];
  await expect(startVitrine({ init: { schemas, topics: [{ name: "t", records: [{ value: "a" }] }] } })).rejects.toThrow(
    "init: topics[0].records[0]: the value does not match its schema",
  );
});

test.each([Number.NaN, Buffer.from("a")])(
  "startVitrine() rejects the seed value %o, which JSON would change",
  async (value) => {
    const init = { topics: [{ name: "t", records: [{ value: value as number }] }] };
    await expect(startVitrine({ init })).rejects.toThrow('"value" in init is not a JSON value');
  },
);

test("startVitrine() rejects an unknown option", async () => {
  await expect(startVitrine({ topic: ["t"] } as object)).rejects.toThrow("no option topic; did you mean topics?");
});

async function sqlWarnings(url: string, send = fetch): Promise<string[]> {
  const declared = await loadDeclared({ init: join(dir, "pipeline.yaml") });
  if (!declared.ok) throw new Error(declared.message);
  const warnings: string[] = [];
  const progress = { line() {}, warn: (message: string) => void warnings.push(message) };
  await new SqlRun(new ClusterApi({ url, token: null }, send), declared.value.sql, progress, false).apply();
  return warnings;
}

test("a failed start, a kill and an edit neither repeat nor lose SQL statements (IN11 IN13 IN14 IN15)", async () => {
  const dataDir = join(dir, "sql");
  const args = ["--brokers", "1", "--init", initFile("pipeline.yaml", printedFile("more.sql"))];
  const up = ["up", "--port", "0", "--data-dir", dataDir, ...args];
  const declare = (filter: string, rows: readonly (number | string)[], late = "") =>
    initFile(
      "more.sql",
      `CREATE TYPE amount AS INT;
      CREATE STREAM copies (id STRING KEY, total amount) WITH (KAFKA_TOPIC='copies', VALUE_FORMAT='JSON', PARTITIONS=1);
      INSERT INTO copies SELECT * FROM large ${filter};
      CREATE OR REPLACE STREAM numbers (n INT) WITH (KAFKA_TOPIC='numbers', VALUE_FORMAT='DELIMITED', PARTITIONS=1);
      ${late} INSERT INTO numbers VALUES ${rows.map((row) => `(${row})`).join(",\n")};`,
    );
  initFile("orders.csv", "id,total\na,250\nb,40\n");
  declare("", [1, "'two'"]);
  expect(await run(up)).toMatchObject({ code: 1, stderr: expect.stringContaining("more.sql:6: ") });

  const rows = [1, ...Array.from({ length: 30 }, (_, n) => n + 1)];
  declare("", rows, "CREATE STREAM late (n INT) WITH (KAFKA_TOPIC='numbers', VALUE_FORMAT='DELIMITED');");
  const killed = start(up);
  await waitFor(() => killed.stdout().includes("Created LATE"), { what: killed.stdout, everyMs: 100 });
  killed.child.kill("SIGKILL");
  expect((await killed.finished).stderr).not.toContain("differs");

  declare("WHERE total > 0", rows);
  expect(await run(up)).toMatchObject({ code: 1, stderr: expect.stringContaining("same source and target") });
  // The kill may have interrupted a row, which fails one start (IN13).
  declare("", rows);
  const settling = start(up);
  const hasSettled = () => /interrupted at this row|ticket=/.test(settling.stdout() + settling.stderr());
  await waitFor(hasSettled, { what: settling.stdout, everyMs: 100 });
  settling.child.kill("SIGINT");
  await settling.finished;
  await using cluster = await startCluster({ dataDir, args });
  expect(await values(cluster.url, "numbers")).toBe(`${rows.join("\n")}\n`);
  const listed = await text(`${cluster.url}/sql`, { method: "POST", body: "SHOW QUERIES;" });
  expect(JSON.parse(listed).queries).toHaveLength(2);
  expect(JSON.parse(await text(`${cluster.url}/queues/review`))).toMatchObject({ settings: { max_deliveries: 3 } });

  // Further starts run in this process, which can fail at an exact request.
  declare("", [31]);
  expect(await sqlWarnings(cluster.url)).toEqual([]);
  declare("", [32]);
  const crashing: typeof fetch = (url, init) =>
    JSON.stringify(init).includes("(32)") ? Promise.reject(new Error("crash")) : fetch(url, init);
  await expect(sqlWarnings(cluster.url, crashing)).rejects.toThrow("crash");
  await text(`${cluster.url}/topics/numbers/values`, { method: "POST", body: "0" });
  await expect(sqlWarnings(cluster.url)).rejects.toThrow(/^more\.sql:5: .* interrupted at this row/);
  await text(`${cluster.url}/sql`, { method: "POST", body: "DROP STREAM copies CASCADE;" });
  expect(await sqlWarnings(cluster.url)).toEqual([]);
  expect(await text(`${cluster.url}/sql`, { method: "POST", body: "SHOW QUERIES;" })).not.toContain("INSERT");
});

test("IN10 IN11 on a secured cluster, a query and a queue see seeded CSV rows, also after reset()", async () => {
  vi.stubEnv("ANN_PASSWORD", "from the environment");
  const schema = { type: "record", name: "Row", fields: [{ name: "id", type: "long" }] };
  await using vitrine = await startVitrine({
    secure: true,
    init: {
      schemas: [{ subject: "ids-value", schema }],
      topics: [{ name: "ids", records: [{ file: initFile("ids.csv", "id\n9007199254740993\n") }] }],
      sql: [
        "CREATE STREAM ids WITH (KAFKA_TOPIC='ids', VALUE_FORMAT='AVRO')",
        "CREATE STREAM plain WITH (VALUE_FORMAT='JSON') AS SELECT * FROM ids",
      ],
      queues: [{ name: "ids" }],
      users: [{ name: "ann", password_env: "ANN_PASSWORD", role: "admin" }],
    },
  });
  await vitrine.reset();
  const send = tlsFetch({ ca: vitrine.security.ca }, () => ({
    authorization: `Basic ${btoa("ann:from the environment")}`,
  }));
  const read = async (path: string) => (await send(`${vitrine.url}${path}`)).text();
  await expect.poll(() => read("/topics/PLAIN/values"), { timeout: 60_000 }).toBe('{"ID":9007199254740993}\n');
  expect(JSON.parse(await read("/queues/ids"))).toMatchObject({ lag: 1 });
});
