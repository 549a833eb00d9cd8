import { EventEmitter } from "node:events";
import { UNSECURED } from "@vitrine/http-server";
import type { FastifyReply } from "fastify";
import { describe, expect, onTestFinished, test } from "vitest";
import { append } from "../../test/log-records.ts";
import { advance, finish, settle, stopClock } from "../../test/stopped-clock.ts";
import { TailGateway } from "../../test/tail-gateway.ts";
import { TOPIC } from "../../test/transactional-engine.ts";
import { FIRST_RECORD_ID } from "../errors/error-reply.ts";
import type { RequestContext } from "../options.ts";
import { readOptions, TOO_LONG_ID } from "../reading/records/read-options.ts";
import { followTail } from "./tail-reply.ts";
import { withoutSchemas } from "../schemas/topic-schemas.ts";

type Read = Parameters<typeof followTail>[2];
type Query = Parameters<typeof readOptions>[0];

const SSE = { path: "records", type: "text/event-stream" } as const;
const NDJSON = { path: "records", type: "application/x-ndjson" } as const;
const JSON_VALUES = { ...NDJSON, path: "values" } as const;
const LINES = { path: "values", type: "text/plain" } as const;
const CONNECTED = ": connected\nretry: 2000\n\n";
const CAUGHT_UP = "event: caught_up\ndata: {}\n\n";
const FIELDS = ['"o":0,"ts":9,"k":null,"v":1', '"o":1,"ts":9,"k":null,"v":"x","enc":"text"'];

/** A response whose writes are flushed only when the test says so. */
class RawResponse extends EventEmitter {
  readonly writes: string[] = [];
  readonly flushes: (() => void)[] = [];
  writableLength = 0;
  writableEnded = false;
  isCut = false;
  readonly socket = { end: () => (this.isCut = true), setNoDelay: () => {} };
  readonly end = () => (this.writableEnded = true);
  readonly writeHead = () => {};
  readonly flushHeaders = () => {};
  readonly take = () => this.writes.splice(0).join("");

  write(data: string | Uint8Array, onFlushed?: () => void): void {
    this.writes.push(Buffer.from(data).toString());
    if (onFlushed !== undefined) this.flushes.push(onFlushed);
  }
}

function start(partitions = 1, limits?: ConstructorParameters<typeof TailGateway>[1]) {
  stopClock();
  const gateway = new TailGateway(partitions, limits);
  const { engine, tails } = gateway;
  append(engine, [{}, { value: "x" }]);
  const errors = new Set<unknown>();
  const follow = async (kind: Pick<Read, "path" | "type">, query: Query = {}, sent = {}) => {
    const [raw, headers] = [new RawResponse(), {} as Record<string, string>];
    const request = {
      query,
      headers: sent,
      raw,
      identity: UNSECURED,
      socket: raw.socket,
      method: "GET",
      routeOptions: {},
      server: { errorCounts: errors },
    } as unknown as Read["request"];
    const setHeaders = (more: object) => Object.assign(headers, more);
    const header = (name: string, value: string) => setHeaders({ [name]: value });
    const reply = { request, raw, header, headers: setHeaders, getHeaders: () => headers, hijack: () => {} };
    const topic = engine.topic(TOPIC)!;
    const options = readOptions(query, {
      topic,
      partition: null,
      fallback: "earliest",
      prefer: undefined,
      resume: undefined,
    });
    const context = { ...gateway.contextOf("ann"), schemas: null, schemasOf: withoutSchemas } as RequestContext;
    const ended = followTail(context, reply as unknown as FastifyReply, { request, topic, options, ...kind });
    onTestFinished(() => {
      raw.emit("close");
      return finish(ended);
    });
    await settle();
    return Object.assign(raw, { headers });
  };
  const write = (value: string | Uint8Array) => {
    append(engine, [{ value }]);
    return settle();
  };
  return { gateway, engine, tails, errors, follow, write };
}

describe("formats", () => {
  const batch = `event: records\ndata: {"p":0,"r":[{${FIELDS.join("},{")}}],"next":"0:2@0","hw":2,"lag":0}\n\n`;

  test.each([
    [SSE, SSE.type, CONNECTED + batch + CAUGHT_UP],
    [NDJSON, NDJSON.type, FIELDS.map((fields) => `{"p":0,${fields}}\n`).join("")],
    [JSON_VALUES, NDJSON.type, '1\n"x"\n'],
    [LINES, "text/plain; charset=utf-8", "1\nx\n"],
  ])("%j is the same from a private consumer and from the shared tail", async (kind, type, text) => {
    const { follow } = start();
    for (const raw of [await follow(kind, { ids: false }), await follow(kind, { ids: false })]) {
      expect(raw.writes).not.toContain("");
      expect([raw.headers["content-type"], raw.headers["vitrine-gap"], raw.take()]).toEqual([type, undefined, text]);
    }
  });

  test.each([SSE, NDJSON, JSON_VALUES])("readers of %j do not share each other's value format", async (kind) => {
    const { follow } = start();
    for (const value_format of ["base64", "auto", "base64"])
      expect((await follow(kind, { value_format })).take().includes(btoa("x"))).toBe(value_format === "base64");
  });

  test("each SSE event has the cursor of the selected partitions, and a quiet stream gets comments", async () => {
    const { follow, engine } = start(2);
    const raw = await follow(SSE, { partitions: "0" }, { "last-event-id": FIRST_RECORD_ID });
    const id = (cursor: string) => `id: ${cursor}${engine.mark(TOPIC)}\n`;
    const subbed = JSON.stringify({ topic: TOPIC, start: "0:0", topic_ids: { [TOPIC]: engine.topic(TOPIC)!.topicId } });
    expect(raw.take()).toBe(
      `${CONNECTED}${id("0:0")}event: subbed\ndata: ${subbed}\n\n${id("0:2@0")}${batch}${id("0:2@0")}${CAUGHT_UP}`,
    );
    await advance(15_000, 5_000);
    expect(raw.take()).toBe(": alive\n\n");
    expect((await follow(SSE, { ids: false }, { "last-event-id": FIRST_RECORD_ID })).take()).toContain("\n\nid:\n\n");
  });

  test.each([
    [8, "0:0,1:0,"],
    [9, "b:"],
    [1_500, TOO_LONG_ID],
  ])("the id for %i partitions begins with %s", async (partitions, text) => {
    expect((await start(partitions).follow(SSE)).writes[1]).toContain(`id: ${text}`);
  });

  test("an unnamed event without a record only advances the id", async () => {
    const { follow, engine } = start();
    const id = `id: 0:2@0${engine.mark(TOPIC)}\n`;
    expect((await follow(SSE, { events: "unnamed", key: "a" })).writes.slice(2).join("")).toBe(
      `${id}\n${id}${CAUGHT_UP}`,
    );
  });

  test("values are decoded only with value_format=schema, after their event's id", async () => {
    const { follow, write } = start();
    const query = { offset: "latest", value_serde: "int" };
    const [decoded, stored] = [await follow(SSE, { ...query, value_format: "schema" }), await follow(SSE, query)];
    decoded.take();
    await write(Uint8Array.of(0, 0, 1, 0));
    expect(decoded.take()).toMatch(/^id: 0:3.*\nevent: records\n.*"v":256\}/);
    expect(stored.take()).not.toContain('"v":256');
  });

  test("a recreated topic is reported in the body, or in a header of bare values", async () => {
    const { follow } = start();
    const query = { cursor: "0:7~former" };
    const [lines, values] = [await follow(NDJSON, query), await follow(LINES, query)];
    // An unknown topic id may be newer than the metadata, so the streams wait for that first.
    await advance(5_000, 1_000);
    expect(lines.take().split("\n")[0]).toBe('{"gap":{"p":0,"from":7,"to":0,"reason":"topic_recreated"}}');
    expect([lines.headers["vitrine-gap"], values.headers["vitrine-gap"], values.take()]).toEqual([
      undefined,
      "topic_recreated",
      "1\nx\n",
    ]);
  });
});

describe.each([
  [SSE, /^event: error\ndata: \{.*\}\n\n$/],
  [NDJSON, /^\{"error":\{.*\}\}\n$/],
  [LINES, /^$/],
])("a stream of %j reports its failure, or is cut off (RD9)", (kind, text) => {
  test.each([2, 1])(
    "when it falls back to a consumer that is denied, or has no slot (%i)",
    async (privateStreamsMax) => {
      const { follow, gateway, tails, write, errors } = start(1, { privateStreamsMax });
      const first = await follow(kind);
      const raw = await follow(kind);
      first.emit("close");
      tails.privateStreams.take(UNSECURED.principal);
      raw.take();
      gateway.revoke("ann");
      await write("1");
      expect([raw.take(), raw.isCut, raw.writableEnded]).toEqual([
        expect.stringMatching(text),
        kind === LINES,
        kind !== LINES,
      ]);
      expect(errors).toHaveLength(privateStreamsMax - 1);
    },
  );
});

test("beyond 32 KiB of unsent data, a stream is at most two writes ahead of its socket", async () => {
  const { follow, write } = start();
  const raw = await follow(LINES, { offset: "latest" });
  raw.writableLength = 32 * 1024 - 2;
  for (const value of ["1", "22", "33", "4"]) await write(value);
  expect(raw.writes.splice(0)).toEqual(["1\n", "22\n", "33\n"]);
  raw.flushes[0]!();
  await settle();
  expect(raw.writes).toEqual(["4\n"]);
});

test.each([
  [SSE, {}, 'event: availability\ndata: {"unavailable":[1]}\n\n'],
  [SSE, { events: "unnamed" }, 'event: availability\ndata: {"unavailable":[1]}\n\n'],
  [SSE, { availability: false }, ""],
  [SSE, { partitions: "0" }, ""],
  [NDJSON, { availability: true }, '{"availability":{"unavailable":[1]}}\n'],
  [NDJSON, {}, ""],
  [LINES, {}, ""],
])("a tail %j with %j reports a lost leader as %j (AV5)", async (kind, query, text) => {
  const { engine, follow } = start(2);
  const raw = await follow(kind, query);
  raw.take();
  engine.setLeader(TOPIC, 1, -1);
  await advance(4_000);
  expect(raw.take()).toBe(text);
  engine.setLeader(TOPIC, 1, 1);
  await advance(2_000);
  expect(raw.take()).toBe(text.replace("[1]", "[]"));
});
