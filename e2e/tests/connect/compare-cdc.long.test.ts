/** The PostgreSQL CDC source against Debezium: both capture one workload on one server, under several settings. */
import { type SourceRecord, checked } from "@vitrine/connect/plugin";
import { startSource } from "@vitrine/connect/testing";
import { beforeAll, expect, test } from "vitest";
import { javaProgram } from "../../references/clients/available.ts";
import { changeTables, configsFor, createTables, startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { comparedRecord, differencesOf } from "../../references/comparisons/cdc/compared-record.ts";
import { type PrintedRecord, startDebezium } from "../../references/comparisons/cdc/debezium.ts";
import { KNOWN_DIFFERENCES, expectedRecords } from "../../references/comparisons/cdc/known-differences.ts";
import { RUNS } from "../../references/comparisons/cdc/workload.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { source, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const isDone = (records: readonly { topic: string }[]) => records.at(-1)?.topic.endsWith("done") === true;

async function capture(config: Readonly<Record<string, string>>): Promise<SourceRecord[]> {
  const task = await startSource(source("PostgresConnector"), config);
  const records: SourceRecord[] = [];
  try {
    while (!isDone(records)) records.push(...(await task.next(1)));
    // Throws, as a converter would, if a record does not fit its schema.
    for (const part of records.flatMap(({ key, value }) => [key, value]))
      if (part?.schema) checked(part.schema, part.value);
    return records;
  } finally {
    await task.stop();
  }
}

withProgram("postgres", (program) =>
  describeWith(javaProgram("debezium/CaptureChanges.java"), "CDC against Debezium", ({ classPath }) => {
    const actual = new Map<string, PrintedRecord[]>();
    const expected = new Map<string, PrintedRecord[]>();
    const usedDifferences = new Set<string>();

    beforeAll(async () => {
      await using server = await startSourceServer(program);
      await createTables(server);
      await using debezium = startDebezium(classPath, configsFor(server, "debezium"));
      const ours = configsFor(server, "vitrine").map(async (config) => {
        actual.set(config["name"]!, (await capture(config)).map(comparedRecord));
      });
      await Promise.all([...ours, changeTables(server, 2 * RUNS.size, debezium.check)]);
      const options = { what: "Debezium to capture the last change", timeoutMs: 240_000 };
      await waitFor(() => [...debezium.records.values()].every(isDone), options, debezium.check);
      for (const [run, records] of debezium.records)
        expected.set(run, expectedRecords(records.map(comparedRecord), usedDifferences));
    }, 600_000);

    test.each([...RUNS.keys()])("same topics, keys, values, headers and schemas: %s (IO54 IO56 IO57)", (run) => {
      const byTopic = (records: readonly PrintedRecord[]) => Object.groupBy(records, ({ topic }) => topic);
      expect(differencesOf(byTopic(actual.get(run)!), byTopic(expected.get(run)!))).toEqual([]);
      const streamed = (records: readonly PrintedRecord[]) =>
        records.filter(({ value }) => (value.value as { op: string } | null)?.op !== "r").map(({ topic }) => topic);
      expect(streamed(actual.get(run)!)).toEqual(streamed(expected.get(run)!));
    });

    test("every known difference still exists", () => {
      expect(KNOWN_DIFFERENCES.map(({ name }) => name).filter((name) => !usedDifferences.has(name))).toEqual([]);
    });
  }),
);
