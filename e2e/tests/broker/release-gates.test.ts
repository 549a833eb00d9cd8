import { readFileSync } from "node:fs";
import { gateObstacle, GATES, PREVIOUS_RELEASE, VERSION } from "@vitrine/core";
import { expect, test } from "vitest";
import { RELEASED_FORMATS, sharedFormats } from "../../tools/shared-formats.ts";

/** The changes since the previous release that need no gate, with the reason. */
const UNGATED = new Map<string, string>([
  ["sql-field gathers", "only plans of version 5 have it"],
  ["sql-field sourceKeys", "only plans of version 5 have it"],
  ["sql-field isPlaced", "only plans of version 5 have it"],
  ["sql-field topic", "only plans of version 5 have it"],
  ["sql-field isStrict", "only plans of version 5 have it"],
  ["sql-field keepsFraction", "only plans of version 5 have it"],
  ["sql-field hasTime", "only plans of version 5 have it"],
  ["sql-field isFromVitrine", "only plans of version 5 have it"],
  ["sql-field encodings", "only plans of version 5 have it"],
  ["sql-field isTry", "only plans of version 5 have it"],
  ["sql-property accept.incomplete.results", "an older server skips it if it is stored, and accepts such results"],
  ...["FileStreamSink", "HttpSink", "MqttSink", "RedisSink", "S3Sink"].flatMap((sink) =>
    ["", "=ISO", "=NUMERIC"].map(
      (value) => [`connector ${sink} time.format${value}`, "an older worker ignores it, and writes numbers"] as const,
    ),
  ),
  ...["", "=0.6"].map(
    (value) => [`connector vitrine.defaults${value}`, "an older worker has only the earlier defaults"] as const,
  ),
  ...[
    "DebeziumJdbcSink auto.create",
    "DebeziumJdbcSink auto.evolve",
    ...["FileStreamSink", "MqttSink", "RedisSink"].flatMap((sink) =>
      ["", "=fail", "=ignore"].map((value) => `${sink} behavior.on.null.values${value}`),
    ),
    "FileStreamSink behavior.on.null.values=write",
    "MqttSink behavior.on.null.values=write",
    "HttpSource http.offset.overlap.ms",
    "MirrorSourceConnector fail.on.data.loss",
    "PostgresConnector post.processors.NAME.OPTION",
    "PostgresConnector required.fields.enabled",
    "PostgresConnector slot.drop.on.stop",
  ].map(
    (setting) =>
      [`connector ${setting}`, "an older worker ignores it, and runs only connectors of its defaults"] as const,
  ),
  ["sql-field expectsFraction", "it only caused a notice"],
  ["sql-field dividesUndeclared", "it only caused a notice"],
  ["sql-property sql.semantics", "a stored plan has its semantics, and the property is still accepted"],
  ["sql-field connector", "an older server ignores it, and does not notice that the connector is deleted"],
  ["sql-field isDecimal", "only pull and push queries have it, and their plans are not stored"],
  ["sql-field resultPartitions", "an older server ignores it, and trusts every topic"],
  ["sql-field sourcePartitionCounts", "an older server works without it, as for the queries of 0.5.0"],
  [
    "transform io.debezium.transforms.ExtractNewRecordState drop.truncates",
    "an older worker always drops them, and runs no connector that has the new default",
  ],
  ["version sql VIEW_FORMAT_VERSION 2", "a view is one server's cache"],
  ["version sql VIEW_FORMAT_VERSION 3", "a view is one server's cache"],
]);

test("M83 whatever processes exchange is as in the previous release, or has a gate or a reason", async () => {
  const released = new Set(readFileSync(RELEASED_FORMATS, "utf8").trim().split(/\r?\n/));
  const changed = new Set(await sharedFormats()).symmetricDifference(released);
  const fix = "add the change to GATES and check it where it is first used, or explain it in UNGATED";
  expect([...changed].sort(), fix).toEqual([...GATES.keys(), ...UNGATED.keys()].sort());
});

// A registered broker of 0.3.0 that never returns holds the level at 0 after a full stop.
test("M83 a gate for a role depends on the running processes, and not on the level", () => {
  for (const [name, gate] of GATES) {
    if (!("role" in gate)) continue;
    const beside = (release: string | null) => gateObstacle(name, 0, [{ role: gate.role, name: "1", release }]);
    expect([VERSION, PREVIOUS_RELEASE, null].map((release) => beside(release) === null)).toEqual([true, false, false]);
  }
});
