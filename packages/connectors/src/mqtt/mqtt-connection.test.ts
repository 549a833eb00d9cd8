import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { startBroker } from "../../test/mqtt-broker.ts";
import { MqttConnection } from "./mqtt-connection.ts";

skipWaits();

test("IO70 the connection does not time out while its messages wait to be written", async () => {
  let pings = 0;
  const over = Promise.withResolvers<void>();
  await using broker = await startBroker(({ cmd }, send) => {
    if (cmd === "connect")
      for (let count = 0; count < 2_000; count++)
        send({ cmd: "publish", topic: "t", payload: "x", qos: 0, retain: false, dup: false });
    if (cmd === "pingreq" && ++pings === 5) over.resolve();
  }, over.resolve);
  const connection = await MqttConnection.open({
    url: broker.url,
    username: null,
    password: null,
    clientId: "slow",
    isClean: true,
    keepaliveS: 1,
    timeoutMs: 10_000,
  });
  await over.promise;
  expect(connection.isOpen).toBe(true);
  const { signal } = new AbortController();
  let read = 0;
  while (read < 2_000) read += (await connection.read(500, signal)).length;
  expect(getEventListeners(signal, "abort")).toEqual([]);
  await connection.close();
});
