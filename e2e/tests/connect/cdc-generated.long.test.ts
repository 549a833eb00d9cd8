/**
 * Seeded migrations, while the CDC task runs and while it is stopped. The test does only what the task's errors and
 * problems say, and the copy must then equal the published tables.
 * `CDC_SEEDS=1-200` or `CDC_SEEDS=7,9` selects the seeds.
 */
import { seededRandom } from "@vitrine/core";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { GeneratedDatabase, SCHEMA } from "../../references/comparisons/cdc/generated-database.ts";
import {
  HARMLESS,
  MIGRATIONS,
  REWRITES,
  SOLE_MIGRATIONS,
  type Template,
  republished,
} from "../../references/comparisons/cdc/generated-statements.ts";
import { CdcCopy } from "../../fixtures/connect/cdc-copy.ts";
import { CdcDatabase, EARLIER } from "../../fixtures/connect/cdc-database.ts";
import { type OtherServer, POSTGRES_VERSIONS, findPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEEDS = (process.env["CDC_SEEDS"] ?? "1-12").split(",").flatMap((range) => {
  const [first, last = first] = range.split("-").map(Number);
  return Array.from({ length: last! - first! + 1 }, (_, at) => first! + at);
});
const ROUNDS = 8;
const FIXES_MAX = 40;
const NOTICE = /^the table \S+ is not (?:captured|in the pub)|^PostgreSQL rejects|^changes of \S+ are not captured/;
const VIA_ROOT = "WITH (publish_via_partition_root)";
/** null: the connector creates it. */
const PUBLICATIONS = [
  null,
  `CREATE PUBLICATION changes FOR TABLE marks.mark, shop.t_a, shop.t_b, shop.t_c ${VIA_ROOT}`,
  `CREATE PUBLICATION changes FOR ALL TABLES ${VIA_ROOT}`,
  `CREATE PUBLICATION changes FOR TABLE marks.mark, TABLES IN SCHEMA shop ${VIA_ROOT}`,
];

class Run {
  readonly #client: pg.Client;
  readonly #database: GeneratedDatabase;
  readonly #copy: CdcCopy;
  #marks = 0;

  constructor(client: pg.Client, database: GeneratedDatabase, copy: CdcCopy) {
    this.#client = client;
    this.#database = database;
    this.#copy = copy;
  }

  async round(templates: readonly Template[], isHarmless: boolean): Promise<void> {
    const [database, copy] = [this.#database, this.#copy];
    // VACUUM FULL is known to be harmless only by rows that an earlier check has seen (CP11).
    if (isHarmless) await database.write().then(() => this.followAdvice());
    const [isStopped, reads] = [database.pick([true, false]), copy.reads];
    database.history.push(`-- the task ${isStopped ? "is stopped" : "runs"}`);
    if (isStopped) await copy.stop();
    for (const template of templates) {
      await database.migrate(template);
      if (database.pick([true, true, false])) await database.write();
    }
    if (isStopped) await copy.start();
    const problems = await this.#settled();
    if (isHarmless) expect({ problems, reads: copy.reads }).toEqual({ problems: [], reads });
    await this.followAdvice(problems);
  }

  async followAdvice(first: readonly string[] | null = null): Promise<void> {
    let problems = first ?? (await this.#settled());
    for (let fixes = 0; problems.length > 0; fixes += 1) {
      expect(fixes, problems.join("\n")).toBeLessThan(FIXES_MAX);
      this.#database.history.push(`-- ${problems[0]}`);
      const hasFailed = this.#copy.failure !== null;
      // By default, a listed problem is only about a table that has no copy, or whose writes PostgreSQL rejects.
      if (!hasFailed && !("vitrine.defaults" in this.#copy.settings))
        expect(problems.filter((problem) => !NOTICE.test(problem))).toEqual([]);
      await this.#fix(problems[0]!);
      if (hasFailed) await this.#copy.stop().then(() => this.#copy.start());
      problems = await this.#settled();
    }
    expect(await this.#database.unpublished()).toEqual([]);
    for (const { name, columns, rows } of await this.#database.contents()) {
      const lines = (all: readonly Readonly<Record<string, unknown>>[]) =>
        all.map((row) => columns.map((column) => `${column}=${(row[column] ?? null) as string}`).join(" ")).toSorted();
      expect(lines(this.#copy.rows(name)), name).toEqual(lines(rows));
    }
  }

  async #fix(problem: string): Promise<void> {
    const [statement, table] = [/\brun (.*)$/.exec(problem)?.[1], /shop\.\w+/.exec(problem)?.[0]];
    if (problem.includes("snapshot.repair.ids")) await this.#copy.repair(problem);
    else if (problem.includes("restart the task to continue without it")) return;
    else if (statement !== undefined) await this.#client.query(statement);
    else if (/without a column list|publish these columns/.test(problem))
      await this.#client.query(republished(table!, ""));
    else if (problem.includes("give it a primary key")) await this.#rekey(table!);
    else throw new Error(`the test cannot follow this advice: ${problem}`);
  }

  async #rekey(table: string): Promise<void> {
    const root = (await this.#database.tables()).find(({ name, partitions }) => [name, ...partitions].includes(table))!;
    const dropped = root.primaryKey === null ? "" : `DROP CONSTRAINT ${root.primaryKey}, `;
    const key = root.columns[0]!.name;
    // While it had no such key, the table may have got duplicates, which it can only lose as a whole.
    if (!(await this.#database.attempt(`ALTER TABLE ${root.name} ${dropped} ADD PRIMARY KEY (${key})`)))
      await this.#client.query(`TRUNCATE ${root.name}; ALTER TABLE ${root.name} ${dropped} ADD PRIMARY KEY (${key})`);
  }

  /**
   * The error or the problems, once the task has handled everything so far. A table that comes and goes shows that the
   * catalog was checked, and a mark that the stream has passed that check. The first check may be followed by an older
   * comparison, the second by the current one, and the third by the reads.
   */
  async #settled(): Promise<readonly string[]> {
    const copy = this.#copy;
    const isMissed = () => copy.problems.some((problem) => problem.includes("sentinel"));
    for (const exists of [false, true, false, true]) {
      await this.#client.query(
        exists ? "CREATE TABLE other.sentinel (id int PRIMARY KEY)" : "DROP TABLE other.sentinel",
      );
      await copy.until("a check of the catalog", () => copy.failure !== null || isMissed() !== exists);
      const id = (this.#marks += 1);
      await this.#client.query(`INSERT INTO marks.mark VALUES (${id})`);
      await copy.until(
        "the mark",
        () => copy.failure !== null || copy.rows("marks.mark").some((row) => row["id"] === id),
      );
    }
    return copy.failure === null ? copy.problems : [copy.failure];
  }
}

for (const major of POSTGRES_VERSIONS)
  describeWith(findPostgres(major), `PostgreSQL ${major}`, ({ path }) => {
    let server: OtherServer;
    beforeAll(async () => {
      server = await startSourceServer(path);
    });
    afterAll(() => server?.[Symbol.asyncDispose]());

    test.each(SEEDS)("CP4 CP21 CP27 the copy is equal, or a problem's advice makes it so: seed %i", async (seed) => {
      const publication = PUBLICATIONS[seed % PUBLICATIONS.length]!;
      const db = await CdcDatabase.create(server, SCHEMA, "CREATE TABLE other.sentinel (id int PRIMARY KEY)");
      // It shares the ownership of the tables, but is not a superuser, so policies can apply to it.
      await db.execute(
        `CREATE ROLE ${db.name} LOGIN REPLICATION IN ROLE vitrine`,
        ...(publication ? [publication] : []),
      );
      const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: db.name });
      await client.connect();
      const database = new GeneratedDatabase(client, seededRandom(seed));
      const copy = new CdcCopy(db, {
        "database.user": db.name,
        "publication.name": "changes",
        "table.include.list": "shop.t_.*,marks.mark,other.sentinel",
        "schema.exclude.list": "other",
        ...(seed % 3 === 0 && {
          ...EARLIER,
          "snapshot.on.column.change": database.pick(["true", "false"]),
          "skipped.operations": database.pick(["t", "none"]),
        }),
        "snapshot.fetch.size": "7",
        ...(publication !== null && { "publication.autocreate.mode": "disabled" }),
      });
      const run = new Run(client, database, copy);
      onTestFinished(() => client.end());
      try {
        await database.write();
        await copy.start();
        await run.followAdvice();
        for (let round = 0; round < ROUNDS; round += 1) {
          const kind = database.pick(["harmless", "harmless", "sole", "any", "any", "any", "any", "any"]);
          const pool = kind === "harmless" ? HARMLESS : [...MIGRATIONS, ...MIGRATIONS, ...HARMLESS];
          const templates = Array.from({ length: database.pick([1, 3, 6]) }, () => database.pick(pool));
          const hidden = [database.pick(SOLE_MIGRATIONS), database.pick(REWRITES)];
          await run.round(kind === "sole" ? hidden : templates, kind === "harmless");
        }
      } catch (error) {
        (error as Error).message += `\n${JSON.stringify(copy.settings)}\n${database.history.join("\n")}`;
        throw error;
      } finally {
        await copy.stop();
        await db.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active");
      }
    });
  });
