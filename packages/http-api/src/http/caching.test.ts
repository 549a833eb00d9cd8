import fastify from "fastify";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "../../test/harness.ts";
import { append, logRecord } from "../../test/log-records.ts";
import { TOPIC } from "../../test/transactional-engine.ts";
import type { DecodedRecord } from "../schemas/decoded-records.ts";
import { decodingTag, preventSharedCaching } from "./caching.ts";

const { engine, send } = await serve();
const RANGE = "partitions=0&offset=0&until=3";
const headersOf = async (query: string) => (await send("GET", `/topics/${TOPIC}/records?${query}`)).headers;

function create(config = {}): void {
  engine.create(TOPIC, 2, config);
  for (let count = 0; count < 6; count++) append(engine, 1, count % 2);
}

test.each(["offset=0&until=3", "partitions=0&until=3", "partitions=0&offset=0", "partitions=0&offset=0&until=4"])(
  "%s is not a closed range of one partition, and is not stored",
  async (query) => {
    create();
    const headers = await headersOf(query);
    expect([headers["cache-control"], headers["etag"]]).toEqual(["no-store", undefined]);
  },
);

test("a closed range has a strong tag for each representation", async () => {
  create();
  const variants = ["", "", "&limit=9", "&max_bytes=99", "&isolation=uncommitted", "&value_format=text"];
  const tags = await Promise.all(variants.map(async (more) => (await headersOf(RANGE + more))["etag"]));
  expect([tags[0], new Set(tags).size]).toEqual([expect.stringMatching(/^".+-0-0-3-0-[\w-]{22}"$/), 5]);
});

test("a compacted range has a weak tag, which tells the remaining records apart", async () => {
  create({ "cleanup.policy": "compact" });
  const { batches } = engine.byName.get(TOPIC)!.logs[0]!;
  const first = batches.shift()!;
  const { etag } = await headersOf(RANGE);
  batches[0] = first;
  expect(etag).toMatch(/^W\/"/);
  expect((await headersOf(RANGE))["etag"]).not.toBe(etag);
});

test("each result of a schema lookup has its own tag", () => {
  const tagOf = (decoded: object) => decodingTag([logRecord(), { ...logRecord(), ...decoded } as DecodedRecord]);
  const results = [1, 2].flatMap((id) => [
    { schema: { id } },
    { schemaError: `${id}` },
    { decodedKey: { json: "1", schema: { id } } },
    { decodedKey: { fault: `${id}` } },
  ]);
  expect(new Set(results.map(tagOf).filter((tag) => /^-[\w-]{22}$/.test(tag))).size).toBe(results.length);
  expect([{}, { decodedKey: { json: "1" } }].map(tagOf)).toEqual(["", ""]);
});

test.each([
  [{ permission: "public" }, "max-age=9", "max-age=9"],
  [{}, "max-age=9", "no-store"],
  [{}, "no-cache", "private, no-cache"],
] as const)("on a secured server, a route with %j and %s responds with %s", async (config, own, sent) => {
  const app = fastify();
  onTestFinished(() => app.close());
  preventSharedCaching(app);
  app.get("/", { config }, (_request, reply) => reply.header("cache-control", own).send(""));
  expect((await app.inject("/")).headers["cache-control"]).toBe(sent);
});
