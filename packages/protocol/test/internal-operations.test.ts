import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import * as wire from "../src/types.ts";
import { JSON_PAYLOADS, OPERATION_NAMES, sampleOf } from "./operation-samples.ts";

const PACKAGES = join(import.meta.dirname, "../..");
const sources = (glob: string) =>
  globSync(glob, { cwd: PACKAGES })
    .filter((path) => !path.endsWith(".test.ts"))
    .map((path) => [path.replaceAll("\\", "/"), readFileSync(join(PACKAGES, path), "utf8")] as const);

/** The private tags that never change what a request does, or whom it needs. */
const NO_OPERATIONS = {
  "only on responses": ["DAMAGED_RANGE", "DUPLICATE", "ENDORSEMENT", "KEY_BATCHES", "PURGED_TO"],
  "only in the metadata log": ["DELETIONS"],
  "describes the sender": ["ACTOR", "ECHO", "OWN_WRITER", "WRITER"],
  "a field of a request that only nodes may send": ["DISK_HEALTH", "LINEAGE", "SHARE_STATE"],
};

test("every private tag is an operation of the table, or has a reason why it is none", () => {
  const inTable = new Set<number>(Object.values(wire.INTERNAL_OPERATIONS).map(({ tag }) => tag));
  const declared = sources("protocol/src/**/*.ts").flatMap(([, text]) => [
    ...text.matchAll(/(\w+)_TAG = FIRST_PRIVATE_TAG \+ (\d+)/g),
  ]);
  const others = declared.filter(([, , number]) => !inTable.has(wire.FIRST_PRIVATE_TAG + Number(number)));
  expect(others.map(([, name]) => name!).toSorted(), "add the tag to INTERNAL_OPERATIONS").toEqual(
    Object.values(NO_OPERATIONS).flat().toSorted(),
  );
});

/** Catches a new operation that reuses a tag on another request. */
test("the broker and the controller parse a request's JSON only through the table", () => {
  const uses = sources("{broker,coordinators,metadata,replication}/src/**/*.ts").flatMap(([path, text]) =>
    Array.from(text.matchAll(/tagJson\(([^,]+), (\w+)_TAG/g), ([, struct, tag]) => ({ path, struct, tag })),
  );
  const isRequest = ({ struct }: (typeof uses)[number]) => !/^(?:record|reply|response|result\.body)\b/.test(struct!);
  const exempt = new Set(Object.values(NO_OPERATIONS).flat());
  expect(uses.length).toBeGreaterThan(10);
  expect(
    uses.filter((use) => isRequest(use) && !exempt.has(use.tag!)),
    "use payloadOf",
  ).toEqual([]);
});

test("a permission on topics is only on requests whose rule checks it", () => {
  const onTopics = Object.entries(wire.INTERNAL_OPERATIONS).filter(([, one]) => typeof one.permission === "object");
  expect(onTopics.flatMap(([name, { request }]) => (request === "ListOffsets" ? [] : name))).toEqual([
    "conditionalWrite",
  ]);
});

test.each(OPERATION_NAMES)("the payload that 0.6.0 sends for %s is valid", (name) => {
  const { operation, body, struct } = sampleOf(name);
  expect(wire.carriersOf(body, operation)).toEqual([struct]);
  expect(operation.read(struct, operation.tag)).toMatchObject({ ok: true });
});

/** Each value with one of its parts replaced by one of another type, and the path to that part. */
function* withWrongPart(value: unknown, path: string): Generator<[unknown, string]> {
  yield [typeof value === "object" && value !== null ? 7 : [], path];
  if (typeof value !== "object" || value === null) return;
  for (const [key, part] of Object.entries(value))
    for (const [wrong, at] of withWrongPart(part, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`))
      yield [Array.isArray(value) ? value.with(Number(key), wrong) : { ...value, [key]: wrong }, at];
}

test.each(OPERATION_NAMES.filter((name) => name in JSON_PAYLOADS))("a wrong type anywhere in %s is found", (name) => {
  const { operation } = sampleOf(name);
  for (const [wrong, path] of withWrongPart(JSON_PAYLOADS[name], "payload")) {
    const reading = operation.read({ unknownTags: [wire.jsonTag(operation.tag, wrong)] }, operation.tag);
    // A field that this release does not know is ignored.
    if (path === "payload.wantsEnvelope") expect(reading.ok).toBe(true);
    else if (operation.isValidatedByHandler) expect(reading.ok, path).toBe(false);
    else expect(reading).toEqual({ ok: false, reason: expect.stringContaining(`${path} must be `) });
  }
});
