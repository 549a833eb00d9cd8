/**
 * The registry's Protobuf compiler against protoc: the same files are accepted, with the same descriptors (SR50, SR53).
 */
import { expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { compareFiles } from "../../references/comparisons/protobuf/compare-files.ts";
import { generatedFiles } from "../../references/comparisons/protobuf/generated-files.ts";
import { WRITTEN_FILES } from "../../references/comparisons/protobuf/written-files.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);

/** Deliberate differences, as listed in the manual. */
const DIFFERENCES = [
  {
    name: "a map entry message that is written out is accepted",
    what: "accepted",
    file: `syntax = "proto3"; message M { repeated AEntry a = 1;
      message AEntry { option map_entry = true; string key = 1; string value = 2; } }`,
  },
  {
    name: "a string default that is not UTF-8 is rejected",
    what: "rejected",
    file: String.raw`message M { optional string a = 1 [default = "\377"]; }`,
  },
  {
    name: "a custom option whose definition is not imported is accepted",
    what: "undefined option",
    file: 'syntax = "proto3"; message M { int32 a = 1 [(acme.pii) = true]; }',
  },
  {
    name: "Google's common types are imported without a reference",
    what: "accepted",
    file: 'syntax = "proto3"; import "google/type/date.proto";',
  },
];

describeWith(findPython(), "Protobuf files against protoc", ({ program }) => {
  test.each([
    ["written", WRITTEN_FILES],
    ["generated and mutated", generatedFiles(SEED, 1_200)],
  ])("%s files", async (_kind, files) => {
    const { accepted, mismatches } = await compareFiles(program, files);
    expect(mismatches.filter(({ what }) => what !== "undefined option").slice(0, 5)).toEqual([]);
    expect(Math.min(accepted, files.length - accepted)).toBeGreaterThan(files.length / 4);
  });

  test.each(DIFFERENCES)("$name", async ({ file, what }) => {
    expect((await compareFiles(program, [file])).mismatches).toMatchObject([{ what }]);
  });
});
