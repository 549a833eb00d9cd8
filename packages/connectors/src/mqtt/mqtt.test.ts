/** The packets of both connectors, as the manual and MQTT 3.1.1 describe them. */
import { startSink, startSource } from "@vitrine/connect/testing";
import type { Packet } from "mqtt-packet";
import { expect, test, vi } from "vitest";
import { DELETE_EVENT, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE } from "../../test/deletion-records.ts";
import { startBroker } from "../../test/mqtt-broker.ts";
import { mqttSink } from "./mqtt-sink.ts";
import { mqttSource } from "./mqtt-source.ts";
import { filtersMatching, isValidFilter, matchesFilter } from "./topic-filters.ts";

test.each([1, 2] as const)("the sink publishes each valid record to its own topic, with QoS %i", async (qos) => {
  const packets: Packet[] = [];
  await using broker = await startBroker((packet, send) => {
    packets.push(packet);
    const { cmd, messageId = 0 } = packet;
    if (cmd === "publish") send({ cmd: qos === 1 ? "puback" : "pubrec", messageId });
    if (cmd === "pubrel") send({ cmd: "pubcomp", messageId });
  });
  const sink = await startSink(mqttSink, {
    "mqtt.server.uri": broker.url.replace("mqtt://", "tcp://ann:s%40lt@"),
    "mqtt.client.id": "shop",
    "mqtt.keepalive.interval.seconds": "77",
    "mqtt.topic": "${key}/${topic}",
    "mqtt.qos": String(qos),
    "mqtt.retained.enabled": "true",
  });
  const valid = Array.from({ length: 23 }, (_, at) => ({ topic: `t${at % 2}`, key: `k${at}`, value: `v${at}` }));
  const invalid = ["a+b", "$SYS"].map((key) => ({ topic: "t0", key, value: "lost" }));
  const records = valid.toSpliced(5, 0, ...invalid);
  await sink.put(records.map(({ topic, key, value }) => ({ topic, key: { value: key }, value: { value } })));
  const login = { username: "ann", password: Buffer.from("s@lt") };
  expect(packets[0]).toMatchObject({ cmd: "connect", clientId: "shop-0", clean: true, keepalive: 77, ...login });
  expect(packets.filter(({ cmd }) => cmd === "publish")).toMatchObject(
    valid.map(({ topic, key, value }) => ({
      topic: `${key}/${topic}`,
      payload: Buffer.from(value),
      qos,
      retain: true,
    })),
  );
  expect(packets.filter(({ cmd }) => cmd === "pubrel")).toHaveLength(qos === 2 ? valid.length : 0);
  expect(sink.reported.map(({ record }) => record.key.value)).toEqual(["a+b", "$SYS"]);
  await sink.stop();
});

test("IO72 a resumed source replaces its filters, drops stale topics, and acknowledges in order", async () => {
  const messages = ["hall/heat", "yard/light", "door", "hall/light/2"].map((topic, at) => {
    return {
      topic,
      payload: Buffer.from(`v${at}`),
      qos: 1,
      retain: at === 0,
      dup: at === 2,
      messageId: 40 - at,
    } as const;
  });
  const packets: Packet[] = [];
  const onPacket: Parameters<typeof startBroker>[0] = (packet, send) => {
    packets.push(packet);
    const messageId = packet.messageId ?? 0;
    if (packet.cmd === "unsubscribe") send({ cmd: "unsuback", messageId, granted: [] });
    if (packet.cmd !== "subscribe") return;
    send({ cmd: "suback", messageId, granted: [1, 1] });
    for (const message of messages) send({ cmd: "publish", ...message });
  };
  await using broker = await startBroker(onPacket, undefined, { sessionPresent: true });
  const settings = { "mqtt.server.uri": broker.url, "kafka.topic": "home", "mqtt.qos": "2" };
  const first = await startSource(mqttSource, { ...settings, "mqtt.topics": "hall/#,+/light,door" });
  await first.next(messages.length);
  await first.stop();
  await vi.waitFor(() => expect(packets.at(-1)!.cmd).toBe("disconnect"), { timeout: 30_000, interval: 1 });
  packets.length = 0;

  const source = await startSource(
    mqttSource,
    { ...settings, "mqtt.topics": "door,hall/#" },
    { offsets: first.offsets },
  );
  expect(await source.next(3)).toMatchObject(
    messages.toSpliced(1, 1).map(({ topic, payload, retain, dup }) => ({
      topic: "home",
      key: { value: topic },
      value: { value: payload },
      headers: [
        { key: "mqtt.qos", value: 1 },
        { key: "mqtt.retained", value: retain },
        { key: "mqtt.duplicate", value: dup },
      ],
    })),
  );
  await source.stop();
  await vi.waitFor(() => expect(packets.at(-1)!.cmd).toBe("disconnect"), { timeout: 30_000, interval: 1 });
  expect(packets.filter(({ cmd }) => cmd !== "puback")).toMatchObject([
    { cmd: "connect", clientId: "vitrine-MqttSource-0", clean: false },
    { cmd: "subscribe", subscriptions: ["door", "hall/#"].map((topic) => ({ topic, qos: 1 })) },
    { cmd: "unsubscribe", unsubscriptions: ["+/light"] },
    { cmd: "unsubscribe", unsubscriptions: filtersMatching("yard/light") },
    { cmd: "disconnect" },
  ]);
  expect(packets.filter(({ cmd }) => cmd === "puback").map(({ messageId }) => messageId)).toEqual([40, 39, 38, 37]);
});

test("filters match as a regular expression does, and the list of a topic's filters is complete", () => {
  const extend = (paths: readonly string[], levels: readonly string[]) =>
    paths.flatMap((path) => levels.map((level) => `${path}/${level}`));
  const upToFourLevels = (levels: readonly string[]) => {
    const all = [levels];
    while (all.length < 4) all.push(extend(all.at(-1)!, levels));
    return all.flat();
  };
  const filters = upToFourLevels(["a", "$b", "+", "#"]).filter(isValidFilter);
  expect(filters.filter((filter) => filter.includes("#/"))).toEqual([]);
  // Section 4.7: "#" includes its parent, and a leading wildcard matches no topic that starts with "$".
  const patterns = filters.map((filter) => {
    const body = filter.replaceAll("$", "\\$").replaceAll("+", "[^/]*").replace("/#", "(/.*)?").replace("#", ".*");
    return new RegExp(`^${/^[+#]/.test(filter) ? "(?!\\$)" : ""}${body}$`);
  });
  for (const topic of upToFourLevels(["a", "$b"]).filter((one) => one.split("/").length < 4)) {
    const expected = filters.filter((_filter, at) => patterns[at]!.test(topic));
    expect(filters.filter((filter) => matchesFilter(filter, topic))).toEqual(expected);
    expect(filters.filter((filter) => matchesFilter(`$share/group/${filter}`, topic))).toEqual(expected);
    expect(new Set(filtersMatching(topic))).toEqual(new Set(expected));
  }
});

test.each([
  ["rows/${key}", ["event", "empty", "empty"], [3, 4]],
  ["rows", ["event", "event"], [2, 4]],
])("IO9 the topic %s gets %j for deletes and truncates", async (topic, expected, rejected) => {
  const payloads: string[] = [];
  await using broker = await startBroker((packet, send) => {
    if (packet.cmd !== "publish") return;
    payloads.push(packet.payload.length === 0 ? "empty" : "event");
    send({ cmd: "puback", messageId: packet.messageId! });
  });
  const sink = await startSink(mqttSink, { "mqtt.server.uri": broker.url, "mqtt.topic": topic });
  await sink.put([DELETE_EVENT, TOMBSTONE, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE]);
  await sink.stop();
  expect([payloads, sink.reported.map(({ record }) => record.original.offset)]).toEqual([expected, rejected]);
});
