/** Apache Kafka decodes the injected error of every request and version, and builds its own for comparison. */
import { execFileSync } from "node:child_process";
import { errorCode } from "@vitrine/core";
import { CLIENT_ADVERTISED, encodeRequest, encodeResponse, isServed } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { FaultTarget } from "../../../packages/broker/src/faults/fault-target.ts";
import { toFaultRule } from "../../../packages/operations/src/faults/read-rule.ts";
import { APIS } from "../../../packages/protocol/messages/index.ts";
import { fullMessage } from "../../../packages/protocol/test/sample.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { JAVA_FLAGS, javaProgram } from "../../references/clients/available.ts";

const ERROR = "REQUEST_TIMED_OUT";
const KEY =
  /^(?:name|topic(?:Name|Id)?|index|partition(?:Index|Id)?|groupId|transactionalId|key|user|entity|resource.+)$/;
/** Kafka's handlers return this error for each item. Only its fallback for an exception sets the top-level code. */
const FAILS_ITEMS = /^(?:Fetch|Metadata) /;
/** Where that fallback has no error or no items, so that there is nothing to compare. */
const NOT_COMPARABLE = [
  ...[13, 14, 15, 16, 17, 18].map((version) => `Fetch v${version}`),
  "AddPartitionsToTxn v4",
  "AddPartitionsToTxn v5",
  "DescribeLogDirs v1",
  "DescribeLogDirs v2",
];

/** The outermost items that have the error, each with its keys and those of the items around it. */
function failedItems(struct: object, path: string): string[] {
  const fields = Object.entries(struct) as [string, unknown][];
  const here = path + JSON.stringify(fields.filter(([name]) => KEY.test(name)));
  if (fields.some(([name, value]) => /errorCode$/i.test(name) && value === errorCode(ERROR))) return [here];
  return fields
    .flatMap(([name, list]) =>
      Array.isArray(list) ? list.flatMap((item: object) => failedItems(item, here + name)) : [],
    )
    .sort();
}

describeWith(javaProgram("ErrorResponses.java"), "injected errors", ({ classPath }) => {
  test("FI3 are in the same items as Apache Kafka's", () => {
    const hex = (frame: Uint8Array) => Buffer.from(frame.subarray(4)).toString("hex");
    const cases = APIS.flatMap(({ key: apiKey, name, request, versions }) =>
      Array.from({ length: versions.max + 1 }, (_, version) => version)
        .filter((version) => isServed(CLIENT_ADVERTISED, apiKey, version))
        .map((apiVersion) => {
          const header = { apiKey, apiVersion, correlationId: 1, clientId: "" };
          const body = fullMessage(request, apiVersion);
          const target = new FaultTarget({ ...header, body }, { topicsById: new Map() as never });
          const response = encodeResponse(apiKey, apiVersion, 1, target.fail(toFaultRule(1, { error: ERROR }), null));
          return {
            name: `${name} v${apiVersion}`,
            line: `${ERROR} ${hex(encodeRequest(header, body))} ${hex(response)}`,
          };
        }),
    );
    const options = { input: cases.map(({ line }) => line).join("\n"), encoding: "utf8" } as const;
    const lines = execFileSync("java", [...JAVA_FLAGS, "-cp", classPath, "ErrorResponses"], options).split("\n");
    const different = cases.filter(({ name }, at) => {
      const [ours, kafkas] = JSON.parse(lines[at]!) as [object, object | null];
      const expected = failedItems({ ...kafkas, ...(FAILS_ITEMS.test(name) && { errorCode: 0 }) }, "");
      return expected.length === 0 || failedItems(ours, "").join() !== expected.join();
    });
    expect(different.map(({ name }) => name)).toEqual(NOT_COMPARABLE);
  });
});
