import { expect, test } from "vitest";
import { readConverterSettings } from "./converter-settings.ts";
import { shareOwnRegistry } from "./own-registry.ts";
import { endpointOf } from "./registry-endpoint.ts";

shareOwnRegistry({ url: "https://127.0.0.1:8081", secret: "cluster secret", ca: null });

async function endpoint(url: string, others: Record<string, string> = {}) {
  const { registry } = readConverterSettings(
    new Map([["schema.registry.url", url], ...Object.entries(others)]),
    "value",
  );
  const { url: used, headers } = await endpointOf(registry.urls[0]!, registry);
  return [used, headers["Authorization"]?.replace(/^VitrineNode .*/, "node")];
}

test("IO150: node credentials go only to the cluster's own registry", async () => {
  expect(await endpoint("https://127.0.0.1:8081/")).toEqual(["https://127.0.0.1:8081", "node"]);
  expect(await endpoint("http://localhost:8081/contexts/.a")).toEqual(["https://127.0.0.1:8081/contexts/.a", "node"]);
  for (const url of [
    "https://127.0.0.1:8082",
    "https://127.0.0.1.other.test:8081",
    "https://other.test/127.0.0.1:8081",
  ])
    expect(await endpoint(url)).toEqual([url, undefined]);
});

test("IO150: a converter's own credentials take precedence", async () => {
  const expected = ["https://127.0.0.1:8081", `Basic ${btoa("ann:p@ss")}`];
  expect(await endpoint("https://127.0.0.1:8081", { "basic.auth.user.info": "ann:p@ss" })).toEqual(expected);
  expect(await endpoint("https://ann:p%40ss@127.0.0.1:8081", { "basic.auth.credentials.source": "URL" })).toEqual(
    expected,
  );
});
