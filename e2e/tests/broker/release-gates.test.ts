import { readFileSync } from "node:fs";
import { GATES, LEVEL_MAX, levelOf, VERSION } from "@vitrine/core";
import { expect, test } from "vitest";
import { RELEASED_FORMATS, sharedFormats } from "../../tools/shared-formats.ts";

/** The changes since the previous release that need no gate, with the reason. */
const UNGATED = new Map([
  ["broker vitrine.producer.ids.max", "each broker limits only its own memory"],
  ["cursor formatBackwardCursor", "an older gateway accepts it, and pages backward anyway"],
  ["report client_errors", "an older gateway skips unknown tables"],
  ["report fetchers", "an older gateway skips unknown tables"],
  ["report missing_topics", "client_errors replaces it, and a gateway works without either"],
  ["plan 2", "it can still be read and written"],
  ["sql-field among", "only the planner reads it"],
  ...["definition", "kind caughtUp", "offsets", "sinceMs", "topicId"].map(
    (name) => [`sql-field ${name}`, "XB12: it is a part of rebuild, rebuildStep or resultStart"] as const,
  ),
  ["sql-field columnOrigin list", "only a step of the kind changes has it"],
  ["sql-field lostEventsAtMs", "only a step of the kind changes has it"],
  ["sql-field newestEvent", "only a step of the kind changes has it"],
  ["sql-field sentMs", "it is a part of newestEvent"],
  ["sql-field sourceTable", "only a step of the kind changes has it"],
  ["sql-field sourcePartitionCounts", "an older server ignores it, and only a rebuild reads it"],
  ["sql-field sourceTopicIds", "an older server ignores it, and only a rebuild reads it"],
  ["sql-field table", "only a step of the kind changes has it"],
  ["sql-field values", "only a step of the kind changes has it"],
  ["sql-field defaulted", "an older server applies the defaults as overrides"],
  [
    "sql-field discardsReadState",
    "XC9: an older server resumes no query, and keeps its own copies of tables as before",
  ],
  ["sql-field dividesUndeclared", "only queries over undeclared topics have it, and they are not stored"],
  ["sql-field expectsFraction", "only plans of version 4 store it"],
  ["sql-field fallsBackToLatestRows", "XC26 omits it, and 0.4.0 joins the first row as before, with the same state"],
  ["sql-field hasPostfixCast", "the planner removes it when it translates the cast"],
  ["sql-field hasTimesHeader", "XC26 omits it, and 0.4.0 writes the same rows without the header, as before"],
  ["sql-field hasWindowHeader", "XC26 omits it"],
  ["sql-field ignoresTombstoneTimes", "XC26 omits it"],
  ["sql-field isColumn", "only the planner reads it"],
  ["sql-field isRestart", "XC8: an older server ends the queries, and starts them again with the next commands"],
  ["sql-field readsTablesFirst", "XC26 omits it"],
  ["sql-field rebuildStep", "XB12: only a rebuild has it, and an older server resumes no query"],
  ["sql-field resultStart", "XB12: only a rebuild has it, and an older server starts the same application"],
  ["sql-field spelling", "before plan 4, it only adds a notice"],
  ["tag CLEANED_TO_TAG 70", "a replica that omits it holds purges back (PG2)"],
  ["tag CLEAR_TAG 96", "only an ephemeral cluster is cleared, and all its processes have one release"],
  ["tag COMPACTION_TAG 183", "an older broker finds no partition to delete from, and is reported as unsupported"],
  ["tag CONDITIONS_TAG 150", "an older broker omits the result, and the gateway rejects the write"],
  ["tag CONDITION_BYTES_TAG 151", "an older broker finds no batch in the request, and stores nothing"],
  ["tag DISCARDS_TAG 193", "an older node skips the record, and a broker repeats its report until it is confirmed"],
  ["tag EARLIER_ASSIGNMENT_TAG 140", "an older node applies the same replicas, and remembers nothing"],
  ["tag FETCH_STARTS_TAG 167", "an older broker omits the result, and only committed offsets make a group ready"],
  ["tag FITNESS_TAG 210", "an older node responds to a probe without it, and then counts as fit (HF6)"],
  ["tag FORCE_DELETION_TAG 95", "an older controller deletes the topic without it"],
  ["tag GROUP_EVIDENCE_TAG 222", "an older broker omits the result, and the group's run is then unknown (GR3)"],
  ["tag GROUP_START_TAG 221", "an older broker omits the result, and the group then owes every record (GR3)"],
  ["tag KEY_BATCHES_TAG 87", "without it in the response, the gateway fetches the ranges"],
  ["tag KEY_READ_TAG 86", "an older broker runs the empty search beside it"],
  ["tag PRODUCERS_TAG 85", "an older broker lists all producers"],
  ["tag PURGED_TO_TAG 71", "an upgraded leader purges nothing while a follower is older (PG2)"],
  ["tag RELEASES_TAG 110", "its absence identifies an older node"],
  ["tag WRITER_TAG 125", "an older broker ignores it, and counts the records under the client id alone"],
  ["topic vitrine.cleared.offsets", "only an ephemeral cluster is cleared, and all its processes have one release"],
]);

/** The previous release had tables for these records of Kafka, but neither wrote nor read them. */
const NEVER_USED = /^record (?:StreamsGroup|Remote|ShareSnapshot|ShareUpdate|ProducerSnapshot|QuorumStateData)/;

test("M83 whatever processes exchange is as in the previous release, or has a gate or a reason", async () => {
  const lines = readFileSync(RELEASED_FORMATS, "utf8").trim().split(/\r?\n/);
  const released = new Set(lines.filter((line) => !NEVER_USED.test(line)));
  const changed = new Set(await sharedFormats()).symmetricDifference(released);
  const gated = GATES.keys().filter((name) => !released.has(name));
  const fix = "add the change to GATES and check it where it is first used, or explain it in UNGATED";
  expect([...changed].sort(), fix).toEqual([...gated, ...UNGATED.keys()].sort());
});

test("M83 a process's release implies its level", () => {
  expect(["0.3.0 or earlier", "0.3.12", "0.4.0-dev", "", VERSION].map(levelOf)).toEqual([0, 0, 1, 0, LEVEL_MAX]);
});
