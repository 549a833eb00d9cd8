import { WS_LIMITS } from "@vitrine/api";
import type { ViewMessage } from "@vitrine/monitoring/live-state";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { failCalls } from "../../../test/engine-calls.ts";
import { append } from "../../../test/log-records.ts";
import { memorySession, recordsOf, typesOf } from "../../../test/session-client.ts";
import { advance } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";

const SUB = { t: "sub", id: "records", topics: [TOPIC] };
const view = (id: number, name = "cluster", more = {}) => ({ t: "sub", id, view: name, ...more });
const error = (id: unknown, status: number) => ({ t: "error", id, problem: { status } });

test("record subscriptions count against the connection's limit, but not against that of views", async () => {
  const { client } = memorySession();
  const views = Array.from({ length: WS_LIMITS.views_and_groups + 1 }, (_, id) => view(id));
  const records = Array.from({ length: WS_LIMITS.subs - WS_LIMITS.views_and_groups }, (_, id) => ({
    ...SUB,
    id: `r${id}`,
  }));
  const frames = await client.send(SUB, ...views, ...records);
  expect(frames.filter(({ t }) => t === "error")).toMatchObject([error(64, 429), error(records.at(-1)!.id, 429)]);
});

test("only one partition view of a connection exceeds 4 Hz", async () => {
  const { client } = memorySession();
  await client.send(SUB);
  const partitions = [{ hz: 4 }, { hz: 5 }, { hz: 10 }, { hz: 2 }, {}].map((hz, id) => view(id, "partition:t/0", hz));
  const frames = await client.send(view(8, "cluster", { hz: 10 }), ...partitions, view(9, "cluster", { hz: 10 }));
  expect(frames.map(({ hz }) => hz)).toEqual([10, 4, 5, 4, 2, 4, 10]);
});

test("a view writes one message at a time, is blocked by unsent data, and frees its id when it fails", async () => {
  const { client, views } = memorySession();
  await client.send(view(1, "events", { from: "run:1" }));
  const { sink, from } = views[0]!;
  const message = { t: "delta", seq: 2, body: '"a":3' } as ViewMessage;
  sink.write([message]);
  sink.write([message, message]);
  const text = '{"t":"delta","id":1,"seq":2,"a":3}';
  expect([from, client.messages.splice(0)]).toEqual(["run:1", [text, `[${text},${text}]`]]);
  const isBlocked = (unsentBytes: number, roomBytes: number) => {
    Object.assign(client.writer, { unsentBytes, roomBytes });
    return sink.blocked();
  };
  expect([isBlocked(2 ** 20, 1), isBlocked(2 ** 20 + 1, 1), isBlocked(0, 0)]).toEqual([false, true, true]);
  sink.failed!(new Error("a bug"));
  expect(await client.send(view(1))).toMatchObject([error(1, 500), { t: "subbed" }]);
});

test("a pause without an id applies only to views, and frames for unknown ids are ignored", async () => {
  const { client, views, engine } = memorySession();
  await client.send(SUB, view(1), view(2));
  const others = [{ t: "ack" }, { t: "seek", from: "latest", gen: 1 }, { t: "credit", records: 1 }];
  for (const frame of others) expect(await client.send({ ...frame, id: 1 }, { ...frame, id: 9 })).toEqual([]);
  expect(
    await client.send({ t: "pause", id: 9 }, { t: "unsub", id: 9 }, { t: "pause" }, { t: "resume", id: 2 }),
  ).toEqual([]);
  append(engine, 1);
  expect(recordsOf(await client.received())).toEqual(["0:0"]);
  client.session.end();
  expect(views.map(({ calls }) => calls.join(" "))).toEqual(["begin pause close", "begin pause resume close"]);
});

test("records wait while more than 256 KiB are unsent, until the socket drains", async () => {
  const { client, engine } = memorySession();
  await client.send(view(1), SUB);
  client.writer.unsentBytes = 256 * 1024 + 1;
  append(engine, 1);
  expect(await client.received()).toEqual([]);
  client.writer.unsentBytes--;
  client.drain();
  expect(recordsOf(await client.received())).toEqual(["0:0"]);
});

test("an ack needs a group, and a group needs a writable cluster", async () => {
  const { client, engine } = memorySession();
  await client.send(SUB);
  Object.assign(engine, { isReadOnly: true });
  const frames = await client.send({ t: "ack", id: SUB.id }, { ...SUB, id: 1, group: "g" });
  expect(frames).toMatchObject([error(SUB.id, 422), error(1, 403)]);
});

test("a subscription that fails to open after its unsub does not end the next one with its id", async () => {
  const { client } = memorySession();
  client.session.receive([{ ...SUB, topics: ["missing"] }, { t: "unsub", id: SUB.id }, SUB]);
  await advance(5_000, 1_000);
  expect(typesOf(client.take())).toEqual(["subbed", "caught_up"]);
});

test.each([
  ["TOPIC_AUTHORIZATION_FAILED", { operation: "READ", resource_type: "TOPIC", resource_name: TOPIC }],
  ["CORRUPT_MESSAGE", undefined],
] as const)("a leader's %s ends the subscription, with the required permission %j", async (name, required) => {
  const { client, engine, host } = memorySession();
  failCalls(engine, ApiKey.Fetch, name);
  const problem = (await client.send(SUB)).at(-1)!["problem"] as Record<string, unknown>;
  expect([problem["kafka_error"], problem["required"], host.subscriptions.open]).toEqual([name, required, 0]);
});
