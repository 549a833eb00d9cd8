import type { Broker, RequestContext } from "@vitrine/broker";
import { ANONYMOUS } from "@vitrine/core";
import { ApiKey } from "@vitrine/protocol";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ClientHold, type Hold } from "../init/client-hold.ts";
import { HeldRequests } from "./held-requests.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(only: Hold["only"]) {
  const events: string[] = [];
  const topicsByName = new Map(["used", "empty"].map((name) => [name, {}]));
  let onDelta = () => {};
  const broker = {
    image: { topicsByName, topicsById: new Map([["id", { name: "empty" }]]) },
    onDelta: (listener: () => void) => (onDelta = listener),
    submit: (_request: unknown, _from: unknown, reply: (body: object) => void) => reply({}),
  } as unknown as Broker;
  const hold = new ClientHold();
  hold.follow(broker);
  hold.set({ waitingFor: "a test", only });
  const handler = new HeldRequests(broker, hold, ["SASL"]);
  const send = (name: string, apiKey: number, body = {}, from: Partial<RequestContext> = {}, clientId = "app") =>
    handler.submit(
      { apiKey, apiVersion: 0, clientId, body },
      { listener: "client", connectionId: name, remote: "", principal: ANONYMOUS, ...from },
      (reply) => void events.push(reply === "close" ? `${name} closed` : name),
    );
  const after = async (ms = 0) => (await vi.advanceTimersByTimeAsync(ms), events.splice(0));
  const create = (name: string) => (topicsByName.set(name, {}), onDelta());
  return { hold, send, after, create };
}

test("IN17, IN19 a new cluster serves only itself, and then each connection in order", async () => {
  const { hold, send, after } = start(null);
  send("first", ApiKey.Metadata, {}, { connectionId: "a" });
  send("second", ApiKey.ApiVersions, {}, { connectionId: "a" });
  send("versions", ApiKey.ApiVersions);
  send("login", ApiKey.ApiVersions, {}, { listenerName: "SASL" });
  send("service", ApiKey.CreateTopics, {}, {}, "vitrine-sql");
  expect(await after()).toEqual(["versions", "service"]);
  hold.set(null);
  expect(await after()).toEqual(["first", "second", "login"]);
});

test("IN17 a connection is closed after 25 s, and a closed one's requests are dropped", async () => {
  const { send, after } = start(null);
  let close = () => {};
  send("waiting", ApiKey.Produce);
  send("gone", ApiKey.Produce, {}, { onClosed: (listener) => void (close = listener) });
  close();
  expect([await after(24_999), await after(1)]).toEqual([[], ["waiting closed"]]);
});

test("IN18 with existing data, only missing and unseeded topics wait", async () => {
  const { hold, send, after, create } = start({ missing: ["used", "new"], unseeded: ["empty"] });
  send("describe", ApiKey.Metadata, { topics: [{ name: "used" }, { name: "empty" }, { name: "undeclared" }] });
  send("write", ApiKey.Produce, { topicData: [{ name: "used" }] });
  send("fetch", ApiKey.Fetch);
  send("auto-create", ApiKey.Metadata, { topics: [{ name: "new" }] });
  send("create", ApiKey.CreateTopics, { topics: [{ name: "new" }] });
  send("early write", ApiKey.Produce, { topicData: [{ name: "", topicId: "id" }] });
  expect(await after()).toEqual(["describe", "write", "fetch"]);
  create("new");
  expect(await after()).toEqual(["auto-create", "create"]);
  hold.set(null);
  expect(await after()).toEqual(["early write"]);
});
