import { errorCode } from "@vitrine/core";
import type { CallOptions } from "@vitrine/kafka-client/engine";
import { ApiKey, CLIENT_ADVERTISED, PEER_ADVERTISED } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { apiVersions } from "./api-versions.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

function versionsFrom(result: object) {
  const call = async (_apiKey: number, _body: unknown, options: CallOptions) => {
    expect(options).toEqual({ to: { node: 7 }, timeoutMs: 1_234 });
    return result;
  };
  return apiVersions(fakeEngine({ call }), 7, 1_234);
}

/** In key order. The two listeners differ in OffsetCommit, and only the peer listener has BrokerHeartbeat. */
const APIS = [
  { name: "Fetch", key: ApiKey.Fetch, own: CLIENT_ADVERTISED.get(ApiKey.Fetch)!.max },
  { name: "OffsetCommit", key: ApiKey.OffsetCommit, own: CLIENT_ADVERTISED.get(ApiKey.OffsetCommit)!.max },
  { name: "BrokerHeartbeat", key: ApiKey.BrokerHeartbeat, own: PEER_ADVERTISED.get(ApiKey.BrokerHeartbeat)!.max },
];

// The versions are relative to the client's newest one.
test.each([
  { min: -1, max: -1, usable: -1 },
  { min: -1, max: 0, usable: 0 },
  { min: -1, max: 2, usable: 0 },
  { min: 0, max: 3, usable: 0 },
  { min: 1, max: 4, usable: null },
])("the usable version is the newest one that both sides have: %j", async ({ min, max, usable }) => {
  const rows = APIS.map(({ name, key, own }) => ({
    key,
    name,
    min: own + min,
    max: own + max,
    usable: usable === null ? null : own + usable,
  }));
  const all = [...rows, { key: 999, name: expect.any(String) as string, min: 0, max: 5, usable: null }];
  const apiKeys = all.toReversed().map((row) => ({ apiKey: row.key, minVersion: row.min, maxVersion: row.max }));
  expect(await versionsFrom({ ok: true, body: { errorCode: 0, apiKeys } })).toEqual(all);
});

test.each([
  [{ ok: false, reason: "timeout" }, "broker 7 is not responding (timeout)"],
  [{ ok: true, body: { errorCode: errorCode("INVALID_REQUEST") } }, "the API versions of broker 7 cannot be read"],
])("the result %j fails", (result, message) => expect(versionsFrom(result)).rejects.toThrow(message));
