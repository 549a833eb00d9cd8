import { gunzipSync } from "node:zlib";
import { beforeAll, expect, test } from "vitest";
import { type Harness, serve } from "./harness.ts";

let h: Harness;
beforeAll(async () => {
  h = await serve();
  h.engine.create("t");
  await h.send("POST", "/topics/t/records", [{ key: "k", value: "Zoë ".repeat(10_000) }, { value: "small" }]);
});

const get = (path: string, coding: string, headers = {}) =>
  h.app.inject({ url: `/topics/t/${path}`, headers: { host: "localhost", "accept-encoding": coding, ...headers } });

test.each(["records", "records?key=k", "records?accept=application/x-ndjson", "values", "partitions/0/records/0"])(
  "%s is compressed if the client accepts gzip",
  async (path) => {
    const [plain, compressed] = [await get(path, "gzip;q=0, br"), await get(path, "deflate, gzip")];
    expect(plain.headers["content-encoding"]).toBeUndefined();
    expect(compressed.headers).toMatchObject({
      "content-encoding": "gzip",
      "content-length": String(compressed.rawPayload.length),
      vary: expect.stringContaining("Accept-Encoding"),
    });
    expect(gunzipSync(compressed.rawPayload).toString()).toBe(plain.payload);
  },
);

test.each(["records?offset=1", "values?raw=1"])("%s is not compressed", async (path) => {
  const { statusCode, headers } = await get(path, "gzip");
  expect([statusCode, headers["content-encoding"]]).toEqual([200, undefined]);
});

test("a compressed range has a weak ETag, which revalidates it", async () => {
  const path = "records?offset=0&until=2";
  const { etag } = (await get(path, "gzip")).headers;
  expect(etag).toBe(`W/${String((await get(path, "identity")).headers.etag)}`);
  expect((await get(path, "gzip", { "if-none-match": etag })).statusCode).toBe(304);
});
