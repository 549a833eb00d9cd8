/** The manual's generated tables are current, its links resolve, and its SQL runs against a real cluster's files. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PAGE_FILE as BENCHMARKS, README_FILE, readResults, renderPage, renderReadme } from "../../bench/page.ts";
import { FINDINGS } from "../../references/conformance/findings.ts";
import { conformancePage, recorded, unexplained } from "../../references/conformance/page.ts";
import { compatibilityPage, PAGE_FILE as COMPATIBILITY } from "../../tools/docs/compatibility.ts";
import { commandsPage, PAGE_FILE as COMMANDS } from "../../tools/docs/commands.ts";
import { metricsPage, PAGE_FILE as METRICS } from "../../tools/docs/metrics.ts";
import { PAGE_FILE as SETTINGS, settingsPage } from "../../tools/docs/settings.ts";
import { PAGE_FILE as SQL_FUNCTIONS, sqlFunctionsPage } from "../../tools/docs/sql-functions.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { PAGE_NAMES, PAGE_PATHS, pageText } from "../../fixtures/manual/manual-blocks.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";
import { checkBudget } from "../../tools/pictures/images.ts";
import { ROOT } from "../../tools/run-command.ts";

test("the tables of compatibility.md match the code (node e2e/tools/docs/compatibility.ts writes them)", () => {
  const page = readFileSync(COMPATIBILITY, "utf8");
  expect(page).toBe(compatibilityPage(page));
});

test("sql-functions.md lists the functions of the code (node e2e/tools/docs/sql-functions.ts writes it)", () => {
  const page = readFileSync(SQL_FUNCTIONS, "utf8");
  expect(page).toBe(sqlFunctionsPage(page));
});

test.each([
  { name: "settings", file: SETTINGS, generate: settingsPage },
  { name: "commands", file: COMMANDS, generate: commandsPage },
  { name: "metrics", file: METRICS, generate: metricsPage },
])("the $name reference matches the code (node e2e/tools/docs/main.ts writes it)", async ({ file, generate }) => {
  const page = readFileSync(file, "utf8");
  expect(page).toBe(await generate(page));
});

/** The table rows that begin with a name, as cells without their backticks. */
function rowsOf(text: string): string[][] {
  return Array.from(text.matchAll(/^\| (`.*) \|$/gm), ([, row]) => row!.replaceAll("`", "").split(" | "));
}

test("the published figures match e2e/bench/results.ndjson (pnpm bench --write writes both)", () => {
  const page = readFileSync(BENCHMARKS, "utf8");
  const shown = Array.from(page.matchAll(/^\[begin-([\w-]+)\]: # "generated"\n\n\S/gm), ([, name = ""]) => name);
  expect(shown.length).toBeGreaterThan(5);
  expect(new Set(["runs", ...readResults().map((result) => result.name)])).toEqual(new Set(shown));
  expect(page).toBe(renderPage(page, readResults()));
  const readme = readFileSync(README_FILE, "utf8");
  expect(readme).toBe(renderReadme(readme, readResults()));
});

test("compatibility.md has the recorded conformance results (pnpm conformance --page) and explains each exception", () => {
  const page = readFileSync(COMPATIBILITY, "utf8");
  expect(page).toBe(conformancePage(page, recorded(), FINDINGS));
  expect(unexplained(recorded(), FINDINGS)).toEqual([]);
});

test.each([
  ...PAGE_PATHS,
  "README.md",
  ".github/CONTRIBUTING.md",
  ".github/SECURITY.md",
  "packages/README.md",
  "packages/core/README.md",
  "packages/sql/README.md",
  "e2e/README.md",
])("links and pictures of %s lead to files that exist", (path) => {
  const text = readFileSync(join(ROOT, path), "utf8").replaceAll(/```[\s\S]*?```/g, "");
  const targets = [...text.matchAll(/\]\(([^)\s]+)\)/g)]
    .map((match) => match[1]!.replace(/#.*$/, ""))
    .filter((target) => target !== "");
  const missing = targets.filter(
    (target) => !/^(?:https?:|\/)/.test(target) && !existsSync(join(ROOT, path, "..", target)),
  );
  expect(missing).toEqual([]);
});

test("the images stay within their share of the package's size", () => {
  expect(checkBudget).not.toThrow();
});

describe("with a running cluster", () => {
  let cluster: RunningCluster;
  beforeAll(async () => {
    cluster = await startCluster();
    await createTopic(cluster, "orders", { partitions: 1, replication: 3 });
    for (let i = 0; i < 3; i++) await produce(cluster, "orders", `value ${i}`);
  });
  afterAll(async () => {
    await cluster?.stop();
  });

  /** The statements of the ```sql blocks, each with the file that its first line names. */
  const queries = [...pageText("storage.md").matchAll(/```sql\n-- (data|metadata)[^\n]*\n([\s\S]*?)```/g)].map(
    (match) => [match[1]!, match[2]!.trim()] as const,
  );

  test("storage.md has at least three queries", () => {
    expect(queries.length).toBeGreaterThanOrEqual(3);
  });

  test.each(queries)("a query for the %s file finds rows: %s", (file, sql) => {
    const dir = join(cluster.dataDir, "broker-1");
    const name = readdirSync(dir).find((entry) => entry.endsWith(".db") && entry.startsWith(file))!;
    const db = new Database(join(dir, name), { readonly: true });
    try {
      expect(db.prepare(sql.replace(/;$/, "")).all().length).toBeGreaterThan(0);
    } finally {
      db.close();
    }
  });

  test.each([
    { kind: "Topic", type: kafkajs.ConfigResourceTypes.TOPIC, name: "orders" },
    { kind: "Broker", type: kafkajs.ConfigResourceTypes.BROKER, name: "1" },
  ])("settings.md has every $kind setting of DescribeConfigs, with its default", async ({ kind, type, name }) => {
    const brokers = cluster.bootstrapServers.split(",");
    const admin = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).admin();
    await admin.connect();
    const { resources } = await admin
      .describeConfigs({ resources: [{ type, name }], includeSynonyms: false })
      .finally(() => admin.disconnect());
    const sections = pageText("settings.md").split("\n## ");
    const rows = rowsOf(sections.find((section) => section.startsWith(`${kind} settings`))!);
    const defaults = new Map(rows.map(([setting, value]) => [setting, value]));
    expect(resources[0]!.configEntries.length).toBeGreaterThan(30);
    for (const { configName, configValue, isDefault } of resources[0]!.configEntries) {
      expect(defaults.has(configName), configName).toBe(true);
      if (isDefault && configValue) expect(defaults.get(configName)!.split(" (")[0], configName).toBe(configValue);
    }
  });

  test.each(["Gateway", "Brokers"])("metrics.md has exactly the served metrics and labels: %s", async (server) => {
    const { gateway, brokers } = cluster.ready;
    const scrape = await (await fetch(new URL("/metrics", server === "Gateway" ? gateway : brokers[0]!.http))).text();
    const rows = rowsOf(pageText("metrics.md")).filter((row) => row[3] === "All" || row[3] === server);
    const served = Array.from(
      scrape.matchAll(/^# TYPE (\w+) (\w+)$/gm),
      ([, name, type]) => `${name}${type === "counter" ? "_total" : ""} ${type}`,
    );
    expect(rows.map(([name, type]) => `${name} ${type}`).toSorted()).toEqual(served.toSorted());
    for (const [name, , labels] of rows) {
      const sample = RegExp(`^${name}(?:_count)?[{ ].*`, "m").exec(scrape)?.[0];
      if (sample !== undefined)
        expect(new Set(sample.match(/\w+(?==")/g)), name).toEqual(new Set(labels!.match(/\w+/g)));
    }
  });

  test("every anchor that the manual and the README link to exists", async () => {
    const served = new Map<string, string>();
    for (const name of PAGE_NAMES) served.set(name, await (await cluster.fetch(`/docs/${name}`)).text());
    const links = [...PAGE_NAMES, "README.md"].flatMap((name) =>
      Array.from(pageText(name).matchAll(/\]\((?:[\w.]+\/)*([a-z0-9-]+\.md)?#([^)]+)\)/g), ([, page, anchor]) => ({
        from: name,
        page: page ?? name,
        anchor,
      })),
    );
    expect(links.length).toBeGreaterThan(50);
    expect(links.filter(({ page, anchor }) => !served.get(page)?.includes(` id="${anchor}"`))).toEqual([]);
  });

  test("the index lists every page, so the sidebar has no leftover group", async () => {
    const html = await (await cluster.fetch("/docs")).text();
    expect(html).toContain("<summary>Start</summary>");
    expect(html.split("<summary>More</summary>")[1]).toBeUndefined();
  });

  test.each(PAGE_NAMES)("%s is a page of the gateway, and its pictures are served", async (name) => {
    const page = await cluster.fetch(`/docs/${name.replace(".md", "")}`);
    expect(page.status).toBe(200);
    const html = await page.text();
    expect(html).not.toContain('href="#"');
    for (const [, src] of html.matchAll(/<img src="([^"]+)"/g))
      expect((await cluster.fetch(src!)).status, src).toBe(200);
  });
});
