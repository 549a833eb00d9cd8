import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { resetCluster } from "./reset-cluster.ts";

test("a reset fails, and changes no config, if no broker reports the initial min.insync.replicas", async () => {
  const sent: number[] = [];
  const body = { errorCode: 0, configResources: [], entries: [], results: [], responses: [] };
  const engine = {
    selfId: 1,
    topics: () => [],
    brokers: () => [{ id: 1, fenced: false }],
    call: async (apiKey: number) => {
      sent.push(apiKey);
      return apiKey === ApiKey.DescribeConfigs ? { ok: false, reason: "timeout" } : { ok: true, body };
    },
  } as unknown as Engine;
  await expect(resetCluster(new Admin(engine))).rejects.toMatchObject({ failure: { error: "BROKER_NOT_AVAILABLE" } });
  expect(sent).not.toContain(ApiKey.AlterConfigs);
});
