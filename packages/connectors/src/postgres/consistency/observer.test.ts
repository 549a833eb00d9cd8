import type { QueryConfig } from "pg";
import { expect, test, vi } from "vitest";
import { tables, useDatabase } from "../../../test/cdc-database.ts";
import { captureRules } from "../records/capture-rules.ts";
import { Observer } from "./observer.ts";

const db = useDatabase();

test.each([
  ["ALL TABLES", "ALTER TABLE t SET UNLOGGED"],
  ["TABLES IN SCHEMA public", "ALTER TABLE t SET UNLOGGED"],
  ["TABLES IN SCHEMA public", "DROP TABLE t"],
  ["TABLE t", "DROP TABLE t"],
])("a check of a publication for %s that overlaps %s sees its result (CP22)", async (selection, migration) => {
  await db.run(tables("t"), `CREATE PUBLICATION pub FOR ${selection}`);
  const [client, config] = [await db.open(), db.config({ "publication.name": "pub" })];
  const rules = captureRules(config);
  const observer = new Observer(client, { config, rules, connector: "cdc", slot: "cdc" }, rules);
  const [query, pending] = [client.query.bind(client), [migration]];
  vi.spyOn(client, "query").mockImplementation(async (text: string | QueryConfig, values?: unknown[]) => {
    if (typeof text === "string" && text.includes("pg_publication_tables")) await db.run(...pending.splice(0));
    return query(text, values);
  });
  const { facts } = await observer.describe();
  expect(pending).toEqual([]);
  expect(facts.tables).toEqual((await observer.describe()).facts.tables);
});
