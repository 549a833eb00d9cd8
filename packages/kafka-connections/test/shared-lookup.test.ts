import { lookup } from "node:dns";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { sharedLookup } from "../src/shared-lookup.ts";

test("concurrent lookups of a host are shared, and their result is not cached", async () => {
  const started: string[] = [];
  const resolve = promisify(
    sharedLookup((host, options, callback) => {
      started.push(host);
      lookup(host, options, callback);
    }),
  );
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.1"];
  expect(await Promise.all(hosts.map((host) => resolve(host, {})))).toEqual(hosts);
  expect(started).toEqual(["127.0.0.1", "127.0.0.2"]);
  await resolve("127.0.0.1", {});
  expect(started).toEqual(hosts);
});
