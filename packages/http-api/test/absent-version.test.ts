/** The version of a key without a value, and conditional reads (GW1, LV13). */
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { writeOf as frameWriteOf } from "../../live-client/src/produce-json.ts";
import { conditionalTopic, writeOf } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";

const ORIGIN = "https://shop.example";
const site = await startSite({}, [ORIGIN]);
const get = (path: string, headers = {}) => fetch(site.url + path, { headers: { ...site.headers, ...headers } });

test("the manual's recipe is conditional for a new topic, a new key, a value and a deleted key", async ({ skip }) => {
  skip(spawnSync("curl", ["--version"]).status !== 0, "curl is not installed");
  const manual = readFileSync(new URL("../../../apps/docs/http/http-produce.md", import.meta.url), "utf8");
  const [, read, write] = /^(etag=.*)\n(.*)/m.exec(manual)!;
  const cwd = mkdtempSync(join(tmpdir(), "vitrine-recipe-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, ".curlrc"), 'user = "admin:admin-password"\nnoproxy = "*"\n');
  const env = { PATH: process.env["PATH"], CURL_HOME: cwd, B: site.url };
  /** Two writers have read the same state, so the second must lose. */
  const race = async (script = `${read}\n${write}\n${write}`) => {
    const { stdout } = await promisify(execFile)("sh", ["-c", script], { cwd, env });
    return stdout
      .trim()
      .split("\n")
      .map((line) => (JSON.parse(line) as { status?: number }).status ?? "written");
  };
  expect(await race()).toEqual(["written", 412]);
  expect(await race()).toEqual(["written", 412]);
  await site.write("seats", [{ key: "A1", tombstone: true }]);
  expect(await race()).toEqual(["written", 412]);
  expect(await race(`${read}\n${write}\n${write}`.replaceAll("A1", "A2"))).toEqual(["written", 412]);
  await expect(race(`${read!.replace("?key=", "?kye=")}\n${write}`)).rejects.toThrow("the read failed");
  // This is how curl sends an empty header.
  expect(await race(`curl -H 'If-Match;' -d 1 "$B/topics/seats/values?key=A3"`)).toEqual([422]);
});

test("frames and produce() take the version too, and an empty one is rejected", async () => {
  const t = await conditionalTopic(site);
  expect(await t.frame([writeOf("a", 1, "absent"), writeOf("a", 2, '"absent"'), writeOf("b", 1, "")])).toMatchObject([
    { version: expect.any(String) },
    { problem: { status: 412, current_version: expect.any(String) } },
    { problem: { status: 422 } },
  ]);
  for (const ifMatch of ["absent", '"absent"'])
    expect(frameWriteOf({ key: "c", value: 1, ifMatch })).toEqual(
      frameWriteOf({ key: "c", value: 1, ifNoneMatch: "*" }),
    );
  expect((await t.records()).map(({ key }) => key)).toEqual(["a"]);
});

test("a read of a key gets 304 exactly if its tag matches (LV13)", async () => {
  const t = await conditionalTopic(site);
  const path = `/topics/${t.name}/latest?key=k`;
  const statuses = (tags: readonly string[]) =>
    Promise.all(tags.map(async (tag) => (await get(path, { "if-none-match": tag })).status));
  expect(await statuses(['"absent"', "*", '"other"', ""])).toEqual([304, 200, 200, 200]);
  const { etag: old } = await t.put(1);
  const { etag, version } = await t.put(2);
  expect(await statuses([etag!, version!, `W/${etag}`, `${old}, W/${etag}`, "*"])).toEqual([304, 304, 304, 304, 304]);
  expect(await statuses([old!, '"absent"', `"x${version}"`])).toEqual([200, 200, 200]);
  expect((await get(`/topics/${t.name}/latest`, { "if-none-match": "*" })).status).toBe(200);

  for (const tag of [etag!, old!]) {
    const { headers } = await get(path, { "if-none-match": tag, origin: ORIGIN });
    expect(Object.fromEntries(headers)).toMatchObject({
      etag,
      "cache-control": expect.stringContaining("no-store"),
      "access-control-allow-origin": ORIGIN,
      "access-control-expose-headers": "*",
    });
  }
});

test("a caller who may not read a key learns nothing from a tag", async () => {
  const t = await conditionalTopic(site);
  const { etag } = await t.put(1);
  const { token } = await site.admin<{ token: string }>("POST", "/page-tokens", { topics: [t.name], keys: ["mine"] });
  const read = (query: string, tag: string) =>
    get(`/topics/${t.name}/latest?${query}`, { authorization: `Bearer ${token}`, "if-none-match": tag });
  for (const response of [await read("key=k", etag!), await read("key=other", '"absent"')])
    expect([response.status, response.headers.get("etag")]).toEqual([403, null]);
  expect((await read("key=mine", '"absent"')).status).toBe(304);
});

test("a topic's settings never get 304, because their tag does not cover inherited values", async () => {
  const path = `/topics/${await site.newTopic()}/config`;
  const { headers } = await get(path);
  expect([headers.get("etag"), headers.get("cache-control")]).toEqual([expect.any(String), "no-store"]);
  expect((await get(path, { "if-none-match": headers.get("etag")! })).status).toBe(200);
});
