import { errorCode, type ErrorName } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { findGroup } from "./groups.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

/** The group is not a classic one, and ConsumerGroupDescribe fails with `error`. */
function engineWith(error: ErrorName): Engine {
  const bodies = new Map<number, object>([
    [ApiKey.FindCoordinator, { coordinators: [{ errorCode: 0, nodeId: 1 }] }],
    [ApiKey.DescribeGroups, { groups: [{ errorCode: errorCode("GROUP_ID_NOT_FOUND") }] }],
    [ApiKey.ConsumerGroupDescribe, { groups: [{ errorCode: errorCode(error), errorMessage: null }] }],
  ]);
  return fakeEngine({
    topic: () => undefined,
    broker: (id: number) => ({ id, fenced: false }),
    brokers: () => [{ id: 1, fenced: false }],
    call: async (apiKey: number) => ({ ok: true, body: bodies.get(apiKey), servedBy: 1 }),
  });
}

test("a consumer group that may not be described is reported as denied, not as missing", async () => {
  expect(await findGroup(engineWith("GROUP_ID_NOT_FOUND"), "g")).toBeNull();
  for (const error of ["TOPIC_AUTHORIZATION_FAILED", "GROUP_AUTHORIZATION_FAILED"] as const)
    await expect(findGroup(engineWith(error), "g")).rejects.toMatchObject({ failure: { error } });
});
