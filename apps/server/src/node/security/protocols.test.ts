import { INTERNAL_LISTENER, PEER_LISTENER } from "@vitrine/core";
import { expect, test } from "vitest";
import { configuredName, protocolOf } from "./protocols.ts";

test.each([
  ["ONE", "ONE", "SSL"],
  ["ONE,TWO", "ONE", "SSL"],
  ["TWO,ONE", "TWO", "PLAINTEXT"],
  ["three, one, two", "THREE", "SASL_SSL"],
])("of the controller listeners %s, the first configures the peer and internal listeners", (names, first, protocol) => {
  const properties = new Map([
    ["listeners", "APPS://:9092,ONE://:9093,TWO://:9094,THREE://:9095"],
    ["listener.security.protocol.map", "APPS:SASL_PLAINTEXT,ONE:SSL,TWO:PLAINTEXT,THREE:SASL_SSL"],
    ["controller.listener.names", names],
  ]);
  for (const listener of [PEER_LISTENER, INTERNAL_LISTENER])
    expect([configuredName(properties, listener), protocolOf(properties, listener)]).toEqual([first, protocol]);
  expect(configuredName(properties, "APPS")).toBe("APPS");
});
