/** The manual's generated tables are current, its links resolve, and its SQL runs against a real cluster's files. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { PAGE_FILES as BENCHMARKS, README_FILE, readResults, renderPage, renderReadme } from "../../bench/page.ts";
import { FINDINGS } from "../../references/conformance/findings.ts";
import { conformancePage, PAGE_FILE as CONFORMANCE, recorded, unexplained } from "../../references/conformance/page.ts";
import { compatibilityPage, PAGE_FILE as COMPATIBILITY } from "../../tools/docs/compatibility.ts";
import { PAGE_FILE as SQL_FUNCTIONS, sqlFunctionsPage } from "../../tools/docs/sql-functions.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { PAGE_NAMES, PAGE_PATHS, pageText } from "../../fixtures/manual/manual-blocks.ts";
import { createTopic, produce } from "../../fixtures/cluster/topics.ts";
import { ROOT } from "../../tools/run-command.ts";

test("the tables of compatibility.md match the code (node e2e/tools/docs/compatibility.ts writes them)", () => {
  const page = readFileSync(COMPATIBILITY, "utf8");
  expect(page).toBe(compatibilityPage(page));
});

test("sql-functions.md lists the functions of the code (node e2e/tools/docs/sql-functions.ts writes it)", () => {
  const page = readFileSync(SQL_FUNCTIONS, "utf8");
  expect(page).toBe(sqlFunctionsPage(page));
});

test("the published figures match e2e/bench/results.ndjson (pnpm bench --write writes both)", () => {
  const page = BENCHMARKS.map((file) => readFileSync(file, "utf8")).join("\n");
  const shown = Array.from(page.matchAll(/^\[begin-([\w-]+)\]: # "generated"\n\n\S/gm), ([, name = ""]) => name);
  expect(shown.length).toBeGreaterThan(5);
  expect(new Set(["runs", ...readResults().map((result) => result.name)])).toEqual(new Set(shown));
  expect(page).toBe(renderPage(page, readResults()));
  const readme = readFileSync(README_FILE, "utf8");
  expect(readme).toBe(renderReadme(readme, readResults()));
});

test("conformance.md matches the recorded results (pnpm conformance --page writes it) and explains each exception", () => {
  const page = readFileSync(CONFORMANCE, "utf8");
  expect(page).toBe(conformancePage(page, recorded(), FINDINGS));
  expect(unexplained(recorded(), FINDINGS)).toEqual([]);
});

test.each([
  ...PAGE_PATHS,
  "README.md",
  ".github/CONTRIBUTING.md",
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
