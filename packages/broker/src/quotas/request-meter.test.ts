import { ANONYMOUS } from "@vitrine/core";
import { quotaKey, type QuotaEntityType } from "@vitrine/metadata";
import { ApiKey, newMetadataRequest, newMetadataResponse, type MetadataResponse } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import type { Reply } from "../ports.ts";
import type { BrokerParts } from "../requests/request.ts";
import { ClientQuotas } from "./client-quotas.ts";
import { metered } from "./request-meter.ts";

const windows = { count: 11, lengthMs: 1_000 };
const request = { apiKey: ApiKey.Metadata, apiVersion: 12, clientId: "c", body: newMetadataRequest() };
const from = { listener: "client", connectionId: "1", remote: "test", principal: ANONYMOUS } as const;

/** A client with a request quota of one percent, and a clock that the handlers advance. */
function limited() {
  const entity = new Map<QuotaEntityType, string | null>([["client-id", "c"]]);
  const quotas = new ClientQuotas({ windows, mutationWindows: windows });
  quotas.update(new Map([[quotaKey(entity), { entity, values: new Map([["request_percentage", 1]]) }]]));
  const clock = { nowMs: 0 };
  const parts = {
    access: { isEnabled: false },
    quotas,
    runtime: { clock: { nowMs: () => clock.nowMs } },
  } as unknown as BrokerParts;
  const handle = (handler: (reply: Reply) => void) => {
    const responses: { body: MetadataResponse; muteMs: number }[] = [];
    const reply: Reply = (body, muteMs = 0) => responses.push({ body: body as MetadataResponse, muteMs });
    metered(parts, request, from, reply, handler);
    return responses;
  };
  return { clock, handle };
}

test("Q4 Q7 handler time is charged, and the client is throttled for at most one window", () => {
  const { clock, handle } = limited();
  const [response] = handle((reply) => {
    clock.nowMs += 2_000;
    reply(newMetadataResponse());
  });
  expect(response).toMatchObject({ body: { throttleTimeMs: 1_000 }, muteMs: 1_000 });
});

test("Q4 time in the purgatory is not charged", () => {
  const { clock, handle } = limited();
  let later: Reply = () => {};
  const responses = handle((reply) => {
    later = reply;
    clock.nowMs += 1;
  });
  clock.nowMs += 30_000;
  later(newMetadataResponse());
  expect(responses).toMatchObject([{ body: { throttleTimeMs: 0 }, muteMs: 0 }]);
});

test("a response's own throttle time is used if it is longer, and a close has none", () => {
  const { handle } = limited();
  expect(handle((reply) => reply({ ...newMetadataResponse(), throttleTimeMs: 70 }))).toMatchObject([
    { body: { throttleTimeMs: 70 }, muteMs: 70 },
  ]);
  expect(handle((reply) => reply("close"))).toMatchObject([{ body: "close", muteMs: 0 }]);
  expect(handle((reply) => reply(null))).toMatchObject([{ body: null, muteMs: 0 }]);
});
