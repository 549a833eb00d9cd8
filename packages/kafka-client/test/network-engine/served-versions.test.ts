import { ApiKey, newApiVersionsResponse, newApiVersionsResponseApiVersion } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { ServedVersions } from "../../src/network-engine/served-versions.ts";

test("concurrent callers share one ApiVersions request, each with its own timeout", async () => {
  const responses: (() => void)[] = [];
  const versions = new ServedVersions({
    request(_to, _connection, _request, _timeoutMs, onResult) {
      const apiKeys = [newApiVersionsResponseApiVersion({ apiKey: 3, minVersion: 0, maxVersion: 12 })];
      responses.push(() => onResult({ ok: true, body: newApiVersionsResponse({ apiKeys }) }));
    },
  });
  const longWait = versions.of(1, 60_000);
  expect(await versions.of(1, 10)).toEqual({ ok: false, reason: "timeout" });
  for (const response of responses) response();
  expect(await longWait).toMatchObject({ ok: true });
  expect(await versions.of(1, 10)).toBe(await longWait);
  expect(responses).toHaveLength(1);
});

test("MD17: transaction version 2 is used only if the newest report has it finalized", async () => {
  const apiKeys = [ApiKey.EndTxn, ApiKey.TxnOffsetCommit].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 5 }));
  let body = newApiVersionsResponse({ apiKeys });
  const versions = new ServedVersions({
    request: (_to, _connection, _request, _ms, respond) => respond({ ok: true, body }),
  });
  const after = async (finalizedFeaturesEpoch: number, level: number) => {
    const feature = { name: "transaction.version", minVersionLevel: level, maxVersionLevel: level };
    body = { ...body, finalizedFeaturesEpoch, finalizedFeatures: level === 0 ? [] : [feature] };
    versions.forget(1);
    const served = await versions.of(1, 60_000);
    return apiKeys.map(({ apiKey }) => served.ok && versions.newest(served.versions, apiKey));
  };
  expect(await after(10, 1)).toEqual([4, 4]);
  expect(await after(20, 2)).toEqual([5, 5]);
  expect(await after(0, 0)).toEqual([5, 5]);
  expect(await after(30, 0)).toEqual([4, 4]);
});
