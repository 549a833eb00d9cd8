/** A topic with 800 partitions, whose cursor exceeds header and URL size limits. */
import { beforeAll, expect, test } from "vitest";
import { LiveSocket } from "@vitrine/live-client";
import { POSITION_HEADERS_MAX } from "../src/reading/records/position-headers.ts";
import { liveServer, type LiveServer, produce } from "./live-server.ts";
import { MemoryEngine } from "./memory-engine.ts";

const PARTITIONS = 800;
const engine = new MemoryEngine();
let server: LiveServer;

beforeAll(async () => {
  engine.create("wide", PARTITIONS);
  engine.create("middle", 150);
  server = await liveServer(engine);
  const records = Array.from({ length: PARTITIONS * 2 }, (_, i) => ({ partition: i % PARTITIONS, value: i }));
  const written = await fetch(`${server.url}/topics/wide/records`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(records),
  });
  expect(written.status).toBe(200);
  await written.text();
  return () => server.close();
});

interface Page {
  readonly records: readonly { readonly partition: number; readonly offset: number }[];
  readonly next: string;
  readonly up_to_date: boolean;
}

const GROWING = ["next-cursor", "link", "high-watermark", "vitrine-unavailable"];
const sizeOf = (headers: Headers) => GROWING.reduce((sum, name) => sum + (headers.get(name)?.length ?? 0), 0);

const readOn = (path: string, cursor: string, headers: Record<string, string> = {}) =>
  fetch(`${server.url}${path}`, {
    method: "POST",
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify({ cursor }),
  });

test("is read to its end, page by page, by Node's fetch", async () => {
  const seen = new Set<string>();
  let response = await fetch(`${server.url}/topics/wide/records`);
  for (let pages = 1; ; pages++) {
    expect(response.status).toBe(200);
    expect(sizeOf(response.headers)).toBeLessThanOrEqual(POSITION_HEADERS_MAX);
    const page = (await response.json()) as Page;
    for (const { partition, offset } of page.records) seen.add(`${partition}:${offset}`);
    if (page.up_to_date) break;
    expect(pages).toBeLessThan(10);
    response = await readOn("/topics/wide/records/read?limit=500", page.next);
  }
  expect(seen.size).toBe(PARTITIONS * 2);
});

test("/values also accepts a cursor in the body, and explains an invalid body", async () => {
  const { next } = (await (await fetch(`${server.url}/topics/wide/records?offset=latest`)).json()) as Page;
  await produce(server, "wide", ["news"], 799);
  expect(await (await readOn("/v1/topics/wide/values/read", next)).text()).toBe('"news"\n');
  expect((await readOn("/topics/wide/records/read", "nonsense")).status).toBe(422);
  expect((await readOn("/topics/wide/records/read?offset=3", next)).status).toBe(422);
});

test("for up to a few hundred partitions, the headers have a usable compact cursor", async () => {
  await produce(server, "middle", ["first"], 149);
  const { headers } = await fetch(`${server.url}/topics/middle/records`);
  expect(sizeOf(headers)).toBeLessThanOrEqual(POSITION_HEADERS_MAX);
  await produce(server, "middle", ["second"], 149);
  const next = /^<(.+)>; rel="next"$/.exec(headers.get("link")!)![1]!;
  for (const url of [next, `/topics/middle/records?cursor=${encodeURIComponent(headers.get("next-cursor")!)}`])
    expect(((await (await fetch(server.url + url)).json()) as Page).records).toMatchObject([
      { partition: 149, offset: 1 },
    ]);
});

test("a browser that fell back to SSE resumes from its cursor", async () => {
  const { next } = (await (await fetch(`${server.url}/topics/wide/records?offset=latest`)).json()) as Page;
  await produce(server, "wide", ["while it was away"], 3);
  const socket = new LiveSocket({ gateways: [server.url], transport: "sse" });
  socket.start();
  const value = await new Promise<string>((resolve) => {
    socket.records({ topics: ["wide"], from: next }, { records: ({ records }) => resolve(records[0]!.value ?? "") });
  });
  expect(value).toBe('"while it was away"');
  socket.stop();
});
