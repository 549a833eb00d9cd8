import { startSource } from "@vitrine/connect/testing";
import { expect, test } from "vitest";
import { startBroker } from "../../test/mqtt-broker.ts";
import { mqttSource } from "./mqtt-source.ts";

test("IO7 a rejected subscription leaves no connection open", async () => {
  const closed = Promise.withResolvers<void>();
  await using broker = await startBroker((packet, send) => {
    if (packet.cmd === "subscribe") send({ cmd: "suback", messageId: packet.messageId!, granted: [0x80] });
  }, closed.resolve);
  const settings = { "mqtt.server.uri": broker.url, "mqtt.topics": "secret/#" };
  await expect(startSource(mqttSource, settings)).rejects.toThrow("it rejected the subscription to secret/#");
  await closed.promise;
});
