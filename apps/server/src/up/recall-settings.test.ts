import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { objectOf } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { declaredStateOf } from "../init/init-hooks.ts";
import { checkRequiredSettings, storeRequiredSettings } from "../secure/required-settings.ts";
import { copySettings, forgetSettings, recallSettings } from "./recall-settings.ts";
import type { RawUpOptions } from "./up-options.ts";

// Loaded on demand, which is slow enough to count against a test's timeout.
await Promise.all([
  import("../node/config.ts"),
  import("../init/load-declared.ts"),
  import("../init/parse-init.ts"),
  import("../init/parse-sql.ts"),
  import("../init/parse-seed-file.ts"),
]);

const RETENTION = "VITRINE_SET_LOG_RETENTION_MS";

/** A successful start. Returns what it ran with. */
async function start(dir: string, { forget, ...given }: RawUpOptions = {}, named = {}, file?: Map<string, string>) {
  const env: NodeJS.ProcessEnv = { ...named };
  valueOf(await forgetSettings(forget, [], env));
  const { raw, variables, save } = valueOf(await recallSettings(dir, given, env, file));
  const declared = valueOf(await declaredStateOf(raw));
  expect([save(), save(declared)]).toEqual([null, null]);
  return { raw, variables: { ...variables, ...named }, declared };
}

function backupOf(dir: string): string {
  const copy = temporaryDirectory();
  copySettings(dir, copy);
  return copy;
}

test("LR7 through any starts and backups, each setting has the value that was last named", async () => {
  const names = [RETENTION, "VITRINE_SET_NUM_PARTITIONS", "path-prefix", "rack-per-broker"];
  const step = fc.record({
    named: fc.dictionary(fc.constantFrom(...names), fc.integer({ min: 1, max: 99 }).map(String)),
    forget: fc.subarray(names, { maxLength: 1 }),
    isRestored: fc.boolean(),
  });
  const property = fc.asyncProperty(fc.array(step, { minLength: 3, maxLength: 5 }), async (steps) => {
    let dir = temporaryDirectory();
    const model = new Map<string, string>();
    for (const { named, forget, isRestored } of steps) {
      if (isRestored) dir = backupOf(dir);
      for (const name of forget) model.delete(name);
      for (const [name, value] of Object.entries(named)) model.set(name, value);
      const { "path-prefix": pathPrefix, "rack-per-broker": rackPerBroker, ...env } = named;
      const given = { forget, ...(pathPrefix && { pathPrefix }), ...(rackPerBroker && { rackPerBroker }) };
      const { raw, variables } = await start(dir, given, env);
      expect({ ...variables, "path-prefix": raw.pathPrefix, "rack-per-broker": raw.rackPerBroker }).toEqual(
        objectOf(model),
      );
    }
  });
  await fc.assert(property, { numRuns: 12 });
});

test("LR8 addresses, secrets and options of one run are not stored", async () => {
  const dir = temporaryDirectory();
  const env = {
    VITRINE_SET_ADVERTISED_LISTENERS: "PLAINTEXT://a:1",
    VITRINE_SET_LOG_DIRS: "/a",
    VITRINE_SET_SUPER_USERS: "User:a",
    VITRINE_SET_UNCLEAN_LEADER_ELECTION_ENABLE: "true",
  };
  await start(dir, { port: "9000", host: "0.0.0.0", insecure: true, readyFile: "r", attach: ["a=b:1"] }, env);
  expect(readdirSync(dir)).toEqual([]);
});

test("LR7 a setting in another unit, or an edit of the node's file, replaces a stored variable", async () => {
  const dir = temporaryDirectory();
  const hours = { VITRINE_SET_LOG_RETENTION_HOURS: "-1" };
  const fileWith = (value: string) => new Map([["log.retention.ms", value]]);
  await start(dir, {}, { [RETENTION]: "5" });
  expect((await start(dir, {}, hours, fileWith("1"))).variables).toEqual(hours);
  expect((await start(dir, {}, {}, fileWith("1"))).variables).toEqual(hours);
  expect((await start(dir, {}, {}, fileWith("2"))).variables).toEqual({});
});

test("LR9 a file is read again, and its last content serves a backup or replaces a lost file", async () => {
  const [dir, project] = [temporaryDirectory(), temporaryDirectory({ sql: "a=1", connect: "b=1" })];
  const contents = async (where: string) => {
    const { raw } = await start(where);
    return [raw.sqlConfig!, raw.connectConfig!].map((path) => readFileSync(path, "utf8"));
  };
  await start(dir, { sqlConfig: join(project, "sql"), connectConfig: join(project, "connect") });
  const backup = backupOf(dir);
  writeFileSync(join(project, "sql"), "a=2");
  expect([await contents(dir), await contents(backup)]).toEqual([
    ["a=2", "b=1"],
    ["a=1", "b=1"],
  ]);
  rmSync(join(project, "sql"));
  expect(await contents(dir)).toEqual(["a=2", "b=1"]);
});

test("IN21 stored declarations repeat topics and seeds, but no access, SQL or copied connector", async () => {
  const document = {
    topics: [{ name: "a", records: [{ file: "a.ndjson" }] }],
    sql: "CREATE STREAM s (n INT) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='JSON');",
    connectors: [{ name: "c", config: { "connector.class": "C" } }],
    users: [{ name: "ann", password: "12345678" }],
    acls: [{ principal: "User:ann", resource_type: "CLUSTER", operation: "ALTER" }],
  };
  const [dir, project] = [temporaryDirectory(), temporaryDirectory({ "init.json": document, "a.ndjson": "1\n2\n" })];
  const init = join(project, "init.json");
  const summary = async (where: string, given = {}) => {
    const { topics, sql, connectors, users, acls } = (await start(where, given)).declared!;
    const names = topics.map(({ name, records, wasApplied }) => `${name}:${records.length}${wasApplied ? "" : " new"}`);
    return [...names, ...users.map(({ name }) => name), sql.length, connectors.length, acls.length];
  };
  expect(await summary(dir, { init, topic: ["b:2"] })).toEqual(["a:2 new", "b:0 new", "ann", 1, 1, 1]);
  expect(await summary(dir)).toEqual(["a:2", "b:0", 0, 1, 0]);
  expect(await summary(dir, { init })).toEqual(["a:2", "b:0", "ann", 1, 1, 1]);
  const backup = backupOf(dir);
  // The password of a user who is left out is not needed.
  const users = [
    { name: "ann", password_env: "NOT_SET" },
    { name: "bob", password: "12345678" },
  ];
  writeFileSync(init, JSON.stringify({ ...document, topics: [{ name: "a", partitions: 2 }], users }));
  expect(await summary(dir)).toEqual(["a:0 new", "b:0", "bob", 0, 1, 0]);
  rmSync(join(project, "a.ndjson"));
  expect(await summary(backup)).toEqual(["a:2", "b:0", 0, 0, 0]);
  expect(await summary(dir, { forget: ["init"] })).toEqual(["b:0", 0, 0, 0]);
  expect((await start(dir, { forget: ["topic"] })).declared).toBeNull();
});

test("LR10 a directory of 0.6.0, and its backup, keep the settings of its last run", async () => {
  const variables = { [RETENTION]: "-1", VITRINE_SET_SUPER_USERS: null, VITRINE_SET_LISTENERS: "A://:1" };
  const dir = temporaryDirectory({ "last-run.json": { options: { port: "1", allowOrigin: ["http://a"] }, variables } });
  storeRequiredSettings(dir, ["super.users"], (text) => expect.fail(text));
  const backup = backupOf(dir);
  await start(dir);
  rmSync(join(dir, "last-run.json"));
  for (const where of [dir, backup]) {
    const started = await start(where);
    expect([started.variables, started.raw.allowOrigin, started.raw.port]).toEqual([
      { [RETENTION]: "-1" },
      ["http://a"],
      undefined,
    ]);
    expect(checkRequiredSettings(where, [], {}).ok).toBe(false);
  }
});

test.each(["", "null", "{}"])("LR10 the damaged file %j fails the start", async (text) => {
  const recalled = await recallSettings(temporaryDirectory({ "start-settings.json": text }), {}, {});
  expect(recalled).toMatchObject({ message: expect.stringContaining("Copy it from a backup") });
});

test("LR10 settings that cannot be stored fail the start", async () => {
  const dir = temporaryDirectory();
  const { save } = valueOf(await recallSettings(dir, {}, { [RETENTION]: "-1" }));
  mkdirSync(join(dir, "start-settings.json"));
  expect(save()).toContain("Cannot write");
});

test.each([
  ["alow-origin", "allow-origin"],
  ["VITRINE_SET_LOG_RETENTON_MS", RETENTION],
])("--forget %s is rejected", async (name, nearest) => {
  expect(await forgetSettings([name], [], {})).toMatchObject({ message: expect.stringContaining(`mean ${nearest}?`) });
});

test("LR7 a start whose new declarations fail keeps the earlier ones", async () => {
  const dir = temporaryDirectory();
  await start(dir, { topic: ["a:2", "b"] });
  expect(valueOf(await recallSettings(dir, { topic: ["a:5"] }, {})).save()).toBeNull();
  expect((await start(dir)).declared).toMatchObject({ topics: [{ name: "a", partitions: 2 }, { name: "b" }] });
});

test("IN21 a seed file that is gone is replaced by its stored copy, unless the start names the init file", async () => {
  const dir = temporaryDirectory({
    "i.yaml": "topics: [{name: s, records: [{file: seed.csv}]}]",
    "seed.csv": "id\n1\n",
  });
  const init = join(dir, "i.yaml");
  const { declared } = await start(dir, { init });
  rmSync(join(dir, "seed.csv"));
  expect((await start(dir)).declared!.topics[0]!.records).toEqual(declared!.topics[0]!.records);
  await expect(start(dir, { init })).rejects.toThrow("seed.csv");
});
