/**
 * The client package against real servers: self-updating views, records across reconnects, the SSE fallback and the
 * gateway's merge.
 */
import type { LiveEvent } from "@vitrine/api";
import {
  LiveSocket,
  openWebSocket,
  type OpenTransport,
  type RecordsRequest,
  ProblemError,
  HttpClient,
  sseEvents,
  watchView,
} from "@vitrine/live-client";
import { afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { liveServer, type LiveServer, produce, until } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";
import { ViewEngine } from "@vitrine/monitoring/testing";

const toClose: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of toClose.splice(0).toReversed()) await close();
});

async function serve(...args: Parameters<typeof liveServer>): Promise<LiveServer> {
  const server = await liveServer(...args);
  toClose.push(() => server.close());
  return server;
}

function connect(gateways: readonly string[], transport: "auto" | "websocket" | "sse" = "auto"): LiveSocket {
  const socket = new LiveSocket({ gateways, transport, random: () => 0 });
  toClose.push(() => socket.stop());
  socket.start();
  return socket;
}

const leaderOf = (row: readonly unknown[] | undefined) => row?.[1];

describe.each(["websocket", "sse"] as const)("a live connection over %s", (transport) => {
  test("a view updates, reports data ages, and stops updating while paused", async () => {
    const engine = new ViewEngine();
    engine.create("orders", 1);
    const server = await serve(engine);
    const socket = connect([server.url], transport);
    const view = watchView(socket, "topic:orders");
    const events = watchView(socket, "events");
    await until(() => view.state.ready && events.state.ready);
    engine.setPartition("orders", 0, { leader: 2 });
    await until(() => leaderOf(view.state.rows.get("0")?.row) === 2);
    await until(() => events.state.events.some((event) => event.e.type === "leader"));
    await until(() => socket.ages().size === 3);
    expect(socket.ages().get(2)).toBeGreaterThanOrEqual(7);
    expect(socket.status).toMatchObject({ state: "live", transport, paused: false });
    socket.pause();
    socket.resume();
    engine.setPartition("orders", 0, { leader: 3 });
    await until(() => leaderOf(view.state.rows.get("0")?.row) === 3);
  });

  test.each(["is paused", "has no credit"] as const)(
    "a subscription that %s receives nothing until that ends",
    async (state) => {
      const engine = new MemoryEngine();
      engine.create("jobs");
      const server = await serve(engine);
      await produce(server, "jobs", [0]);
      const socket = connect([server.url], transport);
      const subscribe = (options: Partial<RecordsRequest> = {}) => {
        const offsets: number[] = [];
        const handle = socket.records(
          { topics: ["jobs"], from: "earliest", ...options },
          { records: ({ records }) => void offsets.push(...records.map(({ offset }) => offset)) },
        );
        return { offsets, handle };
      };
      const held = subscribe(state === "is paused" ? {} : { credit: { records: 1, bytes: 1 }, autoCredit: false });
      await until(() => held.offsets.length === 1);
      if (state === "is paused") held.handle.pause();
      // A later subscription shows that the server has processed the pause, and has delivered the records.
      const witness = subscribe();
      for (const value of [1, 2]) {
        await until(() => witness.offsets.length === value);
        await produce(server, "jobs", [value]);
      }
      await until(() => witness.offsets.length === 3);
      expect(held.offsets).toEqual([0]);
      if (state === "is paused") held.handle.resume();
      else held.handle.credit(10, 10_000);
      await until(() => held.offsets.length >= 3);
      expect(held.offsets).toEqual([0, 1, 2]);
    },
  );

  test("records arrive once and in order across a gateway failure", async () => {
    const engine = new MemoryEngine();
    engine.create("jobs");
    const first = await liveServer(engine);
    const second = await serve(engine);
    await produce(first, "jobs", [0, 1, 2]);
    const socket = connect([first.url, second.url], transport);
    const seen: [number, string | null][] = [];
    const handle = socket.records(
      { topics: ["jobs"], from: "earliest", credit: { records: 4, bytes: 10_000 } },
      {
        records: (batch) => {
          for (const record of batch.records) seen.push([record.offset, record.value]);
        },
      },
    );
    await until(() => seen.length === 3);
    expect(handle.cursors().get("jobs")).toBe(`0:3@0${engine.mark("jobs")}`);
    await first.close();
    await produce(second, "jobs", [3, 4, 5, 6, 7, 8, 9]);
    await until(() => seen.length >= 10);
    expect(seen).toEqual(Array.from({ length: 10 }, (_, i) => [i, String(i)]));
    expect(socket.status.gateway).toBe(second.url);
  });
});

describe("the client", () => {
  test("missed events arrive exactly once after a reconnect", async () => {
    const engine = new ViewEngine();
    engine.create("orders", 1);
    const cluster = new LiveCluster({ engine, version: "1", run: "steady" });
    const first = await liveServer(engine, {}, cluster);
    const second = await serve(engine, {}, cluster);
    const socket = connect([first.url, second.url]);
    const epochs: number[] = [];
    const take = (e: LiveEvent) => e.type === "leader" && epochs.push(e.epoch);
    socket.watch("events", {
      frame: (frame) => {
        if (frame.t === "event") take(frame.e);
      },
    });
    await until(() => socket.status.state === "live");
    await new Promise((resolve) => socket.watch("clusters", { frame: resolve }));
    engine.setPartition("orders", 0, { leader: 2 });
    await until(() => epochs.length === 1);
    await first.close();
    cluster.start();
    for (const leader of [3, 1]) engine.setPartition("orders", 0, { leader });
    await until(() => epochs.length >= 3);
    expect(epochs).toEqual([1, 2, 3]);
  });

  test("a failing handler ends its subscription with an error, before the failed batch", async () => {
    const engine = new MemoryEngine();
    engine.create("jobs");
    const server = await serve(engine);
    await produce(server, "jobs", [1]);
    const socket = connect([server.url]);
    const failed = Promise.withResolvers<string>();
    const handle = socket.records(
      { topics: ["jobs"], from: "earliest" },
      { records: () => Promise.reject(new Error("disk full")), failed: (problem) => failed.resolve(problem.detail) },
    );
    expect(await failed.promise).toContain("disk full");
    expect(handle.cursors().get("jobs")).toBe(`0:0${engine.mark("jobs")}`);
  });

  test("a subscription that its handler ended is not resumed after a reconnect", async () => {
    const engine = new MemoryEngine();
    engine.create("jobs");
    const first = await liveServer(engine);
    const second = await serve(engine);
    await produce(first, "jobs", [1]);
    const sent: string[] = [];
    const spy: OpenTransport = (baseUrl, events) => {
      const transport = openWebSocket(baseUrl, events);
      return {
        ...transport,
        send(frame) {
          sent.push(`${baseUrl} ${frame.t}`);
          transport.send(frame);
        },
      };
    };
    const socket = new LiveSocket({
      gateways: [first.url, second.url],
      random: () => 0,
      open: { websocket: spy, sse: spy },
    });
    toClose.push(() => socket.stop());
    const failed = new Promise((resolve) =>
      socket.records(
        { topics: ["jobs"], from: "earliest" },
        { records: () => Promise.reject(new Error("disk full")), failed: resolve },
      ),
    );
    socket.start();
    await failed;
    expect(sent).toContain(`${first.url} unsub`);
    await first.close();
    await until(() => socket.status.state === "live" && socket.status.gateway === second.url);
    // This is sent after all resubscriptions, so its response shows that they have been sent.
    await new Promise((resolve) => socket.watch("clusters", { frame: resolve }));
    expect(sent.filter((line) => line === `${second.url} sub`)).toHaveLength(1);
  });

  test("a rejected subscription is reported and not retried", async () => {
    const server = await serve(new MemoryEngine());
    const socket = connect([server.url]);
    const type = await new Promise((resolve) =>
      socket.records(
        { topics: ["nothing"] },
        { records: () => undefined, failed: (problem) => resolve(problem.kafka_error) },
      ),
    );
    expect(type).toBe("UNKNOWN_TOPIC_OR_PARTITION");
    const view = await new Promise((resolve) =>
      socket.watch("nonsense", { frame: () => undefined, failed: (problem) => resolve(problem.type) }),
    );
    expect(view).toBe("/problems/unknown-view");
  });

  test("over SSE, a rejected subscription does not affect the others", async () => {
    const engine = new MemoryEngine();
    engine.create("jobs");
    const server = await serve(engine);
    const socket = connect([server.url], "sse");
    const seen: number[] = [];
    const records = ({ records: batch }: { readonly records: readonly { readonly offset: number }[] }) =>
      void seen.push(...batch.map(({ offset }) => offset));
    const isOpen = new Promise((resolve) => socket.records({ topics: ["jobs"] }, { records, opened: resolve }));
    await isOpen;
    const type = await new Promise((resolve) =>
      socket.records({ topics: ["nothing"] }, { records, failed: (problem) => resolve(problem.kafka_error) }),
    );
    expect([type, socket.status.state]).toEqual(["UNKNOWN_TOPIC_OR_PARTITION", "live"]);
    await produce(server, "jobs", [1]);
    await until(() => seen.length === 1);
  });

  test("a filter selects the same records over SSE and WebSocket", async () => {
    const engine = new MemoryEngine();
    engine.create("jobs");
    const server = await serve(engine);
    const written = ["a-1", "b-1", "a-2"].map((key, value) => ({ key, value, headers: { from: key.slice(0, 1) } }));
    const body = JSON.stringify(written);
    await fetch(`${server.url}/topics/jobs/records`, { method: "POST", body });
    const read = async (transport: "websocket" | "sse", filter: RecordsRequest["filter"]) => {
      const seen: (string | null)[] = [];
      const socket = connect([server.url], transport);
      await new Promise<unknown>((resolve) =>
        socket.records(
          { topics: ["jobs"], from: "earliest", ...(filter === undefined ? {} : { filter }) },
          { records: ({ records }) => void seen.push(...records.map(({ key }) => key)), caughtUp: resolve },
        ),
      );
      socket.stop();
      return seen;
    };
    for (const transport of ["websocket", "sse"] as const) {
      expect(await read(transport, { key: "b-1" })).toEqual(["b-1"]);
      expect(await read(transport, { key_prefix: "a-" })).toEqual(["a-1", "a-2"]);
      expect(await read(transport, { header: { name: "from", value: "b" } })).toEqual(["b-1"]);
    }
  });

  test("falls back to SSE if WebSockets are blocked", async () => {
    const engine = new ViewEngine();
    const server = await serve(engine, { socketsMax: 0 });
    const socket = connect([server.url]);
    const view = watchView(socket, "cluster");
    await until(() => view.state.ready);
    expect(socket.status.transport).toBe("sse");
    expect(view.state.rows.size).toBe(3);
  });

  test.each([
    ["a long server outage", 1006, 2, ["websocket", "websocket", "sse", "websocket"]],
    ["a proxy that ends every WebSocket", 1011, 9, ["websocket", "websocket", "sse", "websocket", "sse"]],
  ])("one more WebSocket attempt identifies %s", async (_name, code, endedUntil, ways) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const tried: string[] = [];
    const open =
      (kind: "websocket" | "sse"): OpenTransport =>
      (_baseUrl, events) => {
        const isEnded = tried.push(kind) <= endedUntil && kind === "websocket";
        queueMicrotask(() => (isEnded ? events.closed(code, "") : events.open()));
        const welcome = () => events.frame('{"t":"welcome","session":"s","broker":null}', 0);
        return { kind, send: ({ t }) => (t === "hello" ? queueMicrotask(welcome) : undefined), close: () => undefined };
      };
    const socket = new LiveSocket({
      gateways: ["http://127.0.0.1:1"],
      random: () => 0,
      open: { websocket: open("websocket"), sse: open("sse") },
    });
    toClose.push(() => socket.stop());
    socket.start();
    while (socket.status.state !== "live") await vi.advanceTimersByTimeAsync(50);
    expect(tried).toEqual(ways);
  });

  test("REST failures are typed problems", async () => {
    const server = await serve(new MemoryEngine());
    const http = new HttpClient({ baseUrl: server.url });
    const failure = await http.json("GET", "/topics/nothing").catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(ProblemError);
    expect((failure as ProblemError).problem).toMatchObject({ status: 404, kafka_error: "UNKNOWN_TOPIC_OR_PARTITION" });
    await server.close();
    const away = await http.json("GET", "/cluster").catch((error: unknown) => error);
    expect((away as ProblemError).problem).toMatchObject({ type: "/problems/no-answer", side_effects: "none" });
  });
});

describe("SSE", () => {
  /** Shared by the invalid requests, which change nothing. */
  let rejecting: LiveServer;
  beforeAll(async () => {
    rejecting = await liveServer(new ViewEngine());
    return () => rejecting.close();
  });

  test("a JSON request gets one snapshot", async () => {
    const engine = new ViewEngine();
    const server = await serve(engine);
    const one = (await (await fetch(`${server.url}/live?view=cluster`)).json()) as {
      view: string;
      rows: unknown[];
      info: { cluster_id: string };
    };
    expect([one.view, one.rows.length, one.info.cluster_id]).toEqual(["cluster", 3, engine.clusterId]);
    const two = (await (await fetch(`${server.url}/v1/live?view=cluster&view=topics`)).json()) as { view: string }[];
    expect(two.map((snap) => snap.view)).toEqual(["cluster", "topics"]);
  });

  test.each([
    ["/v1/live", 422],
    ["/v1/live?view=nonsense", 404],
    ["/v1/live?view=cluster&hz=fast", 422],
    ["/v1/cluster/events?follow=maybe", 422],
    ["/v1/live?view=cluster&speed=1", 422],
    ["/v1/cluster/events?from=junk", 422],
  ])("GET %s is %i", async (path, status) => {
    const response = await fetch(rejecting.url + path);
    expect([response.status, response.headers.get("content-type")]).toEqual([status, "application/problem+json"]);
    await response.text();
  });

  test("events are served as a list with messages, as NDJSON, and as a stream that resumes by Last-Event-ID", async () => {
    const engine = new ViewEngine();
    engine.create("orders", 1);
    const server = await serve(engine);
    engine.setPartition("orders", 0, { leader: 2 });
    engine.setPartition("orders", 0, { leader: 3 });
    const list = (await (await fetch(`${server.url}/cluster/events`)).json()) as {
      data: { text: string; next: string }[];
      next: string;
    };
    expect(list.data.map((event) => event.text)).toEqual([
      "Broker 2 leads orders-0 instead of broker 1, epoch 1, 3 of 3 in sync",
      "Broker 3 leads orders-0 instead of broker 2, epoch 2, 3 of 3 in sync",
    ]);
    const lines = await (
      await fetch(`${server.url}/cluster/events?limit=1`, { headers: { accept: "application/x-ndjson" } })
    ).text();
    expect((JSON.parse(lines) as { e: LiveEvent }).e).toMatchObject({ leader: 3 });
    const abort = new AbortController();
    const stream = await fetch(`${server.url}/v1/cluster/events`, {
      headers: { accept: "text/event-stream", "last-event-id": list.data[0]!.next },
      signal: abort.signal,
    });
    expect(stream.headers.get("cache-control")).toBe("no-store, no-transform");
    const seen: (number | string)[] = [];
    for await (const { type, data } of sseEvents(stream.body!)) {
      seen.push(type === "event" ? (JSON.parse(data) as { e: { leader: number } }).e.leader : type);
      if (seen.length === 2) engine.setPartition("orders", 0, { leader: 1 });
      if (seen.length >= 3) break;
    }
    abort.abort();
    expect(seen).toEqual([3, "snap", 1]);
  });

  test("events as SSE without a cursor begin with the view's snap, whose id resumes", async () => {
    const engine = new ViewEngine();
    engine.create("orders", 1);
    const server = await serve(engine);
    const abort = new AbortController();
    const stream = await fetch(`${server.url}/cluster/events`, {
      headers: { accept: "text/event-stream" },
      signal: abort.signal,
    });
    for await (const first of sseEvents(stream.body!)) {
      expect(first.type).toBe("snap");
      const snap = JSON.parse(first.data) as { seq: number; next: string };
      expect(snap).toMatchObject({ seq: 1, next: first.id });
      break;
    }
    abort.abort();
  });
});
