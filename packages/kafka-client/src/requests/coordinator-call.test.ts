/** Responses that a real cluster cannot produce on demand. */
import { errorCode, type ErrorName } from "@vitrine/core";
import type { CallOptions } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { committedOffsets, stableOffsets } from "../groups/fetch-offsets.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

function start(partitionErrors: readonly ErrorName[] = []) {
  const cluster = { coordinator: 1, fenced: -1, unreachable: -1 };
  const sent: string[] = [];
  const partitions = partitionErrors.map((error, partitionIndex) => {
    return { partitionIndex, errorCode: errorCode(error), committedOffset: -1 };
  });
  const engine = fakeEngine({
    brokers: () => [1, 2].map((id) => ({ id, fenced: id === cluster.fenced })),
    onMetadata: () => () => {},
    async call(apiKey: number, _body: unknown, { to }: CallOptions) {
      const { node } = to as { node: number };
      const isLookup = apiKey === ApiKey.FindCoordinator;
      sent.push(isLookup ? "find" : `broker ${node}`);
      if (isLookup) return { ok: true, body: { coordinators: [{ errorCode: 0, nodeId: cluster.coordinator }] } };
      if (node === cluster.unreachable) return { ok: false, reason: "refused" };
      const error = node === cluster.coordinator ? "NONE" : "NOT_COORDINATOR";
      return { ok: true, body: { groups: [{ errorCode: errorCode(error), topics: [{ name: "t", partitions }] }] } };
    },
  });
  return { cluster, engine, sent };
}

test.each([
  ["has moved", {}, ["broker 1"]],
  ["refuses connections", { unreachable: 1 }, ["broker 1"]],
  ["is fenced", { fenced: 1 }, []],
])("a coordinator is cached until it %s", async (_, change, failed) => {
  const { cluster, engine, sent } = start();
  for (const group of ["a", "a", "b"]) await committedOffsets(engine, group);
  expect(sent.splice(0)).toEqual(["find", "broker 1", "broker 1", "find", "broker 1"]);
  Object.assign(cluster, { coordinator: 2, ...change });
  for (const group of ["a", "a"]) await committedOffsets(engine, group);
  expect(sent).toEqual([...failed, "find", "broker 2", "broker 2"]);
});

test("a consumer's starting offsets never come from a cached coordinator", async () => {
  const { engine, sent } = start();
  for (const group of ["a", "a"]) await stableOffsets(engine, group, {});
  expect(sent).toEqual(["find", "broker 1", "find", "broker 1"]);
});

test.each(["TOPIC_AUTHORIZATION_FAILED", "UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_SERVER_ERROR"] as const)(
  "CO16 %s for a partition is not a missing offset",
  async (error) => {
    const { engine } = start(["NONE", "UNSTABLE_OFFSET_COMMIT", error]);
    const failure = { error, group: "a", topic: "t", partition: 2 };
    await expect(stableOffsets(engine, "a", {})).rejects.toMatchObject({ failure });
    await expect(committedOffsets(engine, "a")).rejects.toMatchObject({ failure });
  },
);
