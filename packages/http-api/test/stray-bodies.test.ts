/** Bodies and parameters that ask a destructive route for less than it does (HS15 to HS17). */
import type { Problem } from "@vitrine/api";
import { expect, test } from "vitest";
import { conditionalTopic, hashed } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";

const site = await startSite();
const FORM = "application/x-www-form-urlencoded";

async function send(method: string, path: string, body?: string | Uint8Array<ArrayBuffer>, type = FORM) {
  const headers = { ...site.headers, "content-type": type };
  const response = await fetch(site.url + path, { method, headers, ...(body !== undefined && { body }) });
  const text = await response.text();
  return { ...(text.startsWith("{") && (JSON.parse(text) as Problem)), status: response.status };
}

/** Sends the request at the end of a hint, as it is printed. */
async function follow({ hint = "" }: Partial<Problem>) {
  const [, method, path, body] = /Send: (\w+) (\S+)(?: with the body (.*))?$/.exec(hint) ?? [];
  expect(method, hint).toBeDefined();
  expect((await send(method!, path!, body)).status, hint).toBeLessThan(300);
}

/** A1 is not in the partition of its hash, as after a write by librdkafka. */
async function seats() {
  const t = await conditionalTopic(site, 2);
  const first = 1 - hashed("A1", 2);
  const keys = [["A1", "A2", "7"], ["B1"]];
  await site.write(
    t.name,
    keys.flatMap((own, at) => own.map((key) => ({ key, value: 1, partition: (first + at) % 2 }))),
  );
  const left = async (route = "latest") => {
    const { records } = await site.admin<{ records: { key: string }[] }>("GET", `/topics/${t.name}/${route}`);
    return records.map(({ key }) => key).toSorted();
  };
  return { path: `/topics/${t.name}`, first, left };
}

const ALL = ["7", "A1", "A2", "B1"];
const SELECTIVE = [
  '{"key":"A1"}',
  '{"dry_run":true}',
  '{"dryRun":"true"}',
  '{"partition":3}',
  "key=A1",
  '["A1","A2"]',
  '{"keys":[]}',
  '{"key":null}',
];
/** These may ask for less too. Only a route that deletes data assumes that they do. */
const UNKNOWN = [
  '{"confirm":false}',
  '{"older_than":"7d"}',
  '{"filter":{"key":"A1"}}',
  "{key:A1}",
  "<key>A1</key>",
  '{"key":"A1"}\n{"key":"A2"}',
];
const EMPTY = ["", "{}", " { }\r\n", "null", "[]", " \n", '""', '"{}"', "'{}'", "undefined", "\uFEFF{}", "--x--\r\n"];
const HARMLESS = [
  '{"requestedBy":"ci","request_id":"r-1"}',
  '{"dry_run":false}',
  "dry_run=0",
  '{"force":true,"partition":null}',
  '{"confirm":true,"reason":"x"}',
];

/** These read or forward a body that they do not declare, or remove nothing. */
const SKIPPED = /^POST \/(tickets|brokers|.*\/leader|sql\/\*)$|^DELETE \/session$|^\w+ \/services\//;
const routes = (await site.app.allRoutes()).filter(({ method }) => !/GET|HEAD/.test(method));
const guarded = routes.filter(({ config }) => config.hasBodyGuard);

test("every route that can change something declares a body, or is guarded (HS15)", () => {
  const skipped = routes.filter(({ config }) => config.skipsBodyGuard).map(({ method, url }) => `${method} ${url}`);
  expect(skipped.filter((name) => !SKIPPED.test(name))).toEqual([]);
  const deletes = routes.filter(({ method, config }) => method === "DELETE" && !config.hasBodyGuard);
  expect(deletes.map(({ url }) => url).toSorted()).toEqual(["/groups/:group/offsets", "/services/:name/*", "/session"]);
  expect(guarded.map(({ url }) => url)).toEqual(expect.arrayContaining(["/clear", "/reset", "/brokers/:id/:verb"]));
});

test.each(guarded)("$method $url rejects a selective body and an unknown parameter (HS15)", async (route) => {
  const { method, url, config } = route;
  const path = url.replaceAll(/:\w+/g, "0");
  for (const [at, body] of [...SELECTIVE, ...(config.deletesNoData ? [] : UNKNOWN)].entries()) {
    const type = [FORM, "application/json", "text/plain", "application/octet-stream"][at % 4];
    expect(await send(method, (at % 2 ? "/v1" : "") + path, body, type), body).toMatchObject({
      status: 422,
      type: "/problems/invalid-body",
      side_effects: "none",
    });
  }
  for (const query of ["key=A1", "dryrun=1", "older_than=7d"])
    expect((await send(method, `${path}?${query}`)).type, query).toBe("/problems/invalid-parameter");
});

test("a route that deletes no data ignores a field that it does not know (HS15)", async () => {
  const lenient = guarded.filter(({ config }) => config.deletesNoData);
  expect(lenient.map(({ method, url }) => `${method} ${url}`).toSorted()).toEqual([
    "DELETE /brokers/:id/drain",
    "DELETE /cluster/problems/:id",
    "DELETE /faults",
    "DELETE /faults/:id",
    "DELETE /groups/:group/members/:member",
    "DELETE /lab",
    "DELETE /reassignments",
    "POST /brokers/:id/:verb",
    "POST /controllers/:id/:verb",
    "POST /elections",
    "POST /lab/:scenario",
  ]);
  for (const body of ['{"election_type":"preferred"}', ...UNKNOWN])
    expect((await send("POST", "/elections", body)).status, body).toBe(200);
});

test.each(["", "/records", "/partitions/0/records?before=latest"])(
  "DELETE /topics/T%s changes nothing",
  async (route) => {
    const { path, left } = await seats();
    for (const body of [...SELECTIVE, ...UNKNOWN, Buffer.from('\uFEFF{"key":"A1"}', "utf16le")])
      expect((await send("DELETE", path + route, body)).status).toBe(422);
    expect(await left("records")).toEqual(ALL);
  },
);

test.each([...EMPTY, ...HARMLESS, Buffer.from("\uFEFF{}", "utf16le")])("the body %j keeps working", async (body) => {
  const { path, left } = await seats();
  expect((await send("DELETE", `${path}/records`, body)).status).toBe(200);
  expect(await left()).toEqual([]);
  expect((await send("DELETE", path, body, "application/json")).status).toBe(204);
});

test("a body that repeats the path or the query keeps working, and one that contradicts it does not", async () => {
  const { path } = await seats();
  const name = path.split("/").at(-1)!;
  const records = `${path}/partitions/0/records?before=1`;
  expect((await send("DELETE", records, '{"before":0}')).status).toBe(422);
  expect((await send("DELETE", records, '{"partition":1}')).status).toBe(422);
  expect((await send("DELETE", records, JSON.stringify({ topic: name, partition: 0, before: 1 }))).status).toBe(200);
  expect((await send("POST", "/elections?dry_run=1", '{"dry_run":true}')).status).toBe(200);
  expect((await send("DELETE", `${path}/records`, JSON.stringify({ id: name }))).status).toBe(422);
  expect((await send("DELETE", path, '{"name":"another"}')).status).toBe(422);
  expect((await send("DELETE", path, JSON.stringify({ name }))).status).toBe(204);
});

test.each([
  ["/records", '{"key":"A1"}', ["7", "A2", "B1"]],
  ["", '{"key":"A1"}', ["7", "A2", "B1"]],
  ["/records", "key=A1&key=B1", ["7", "A2"]],
  ["/records", '["A1",7]', ["A2", "B1"]],
  ["/records", '{"records":[{"key":"A2"}]}', ["7", "A1", "B1"]],
  ["/records", "A1", ["7", "A2", "B1"]],
  ["/records?key=A1", undefined, ["7", "A2", "B1"]],
  ["/records", '{"key":"A1","partition":FIRST,"tombstone":true}', ["7", "A2", "B1"]],
  ["/partitions/FIRST/records", '{"key":"A1"}', ["7", "A2", "B1"]],
  ["/records", '{"partition":FIRST}', ["B1"]],
  ["/records?partition=FIRST", undefined, ["B1"]],
  ["", "partition=FIRST&offset=2", ["7", "B1"]],
  ["/partitions/FIRST/records", '{"before":1}', ["7", "A2", "B1"]],
  ["/partitions/FIRST/records?before=latest", '{"offset":2}', ["7", "B1"]],
])("the advice for DELETE /topics/T%s with %s does what it asked (HS16)", async (route, body, expected) => {
  const { path, first, left } = await seats();
  const placed = (text: string) => text.replace("FIRST", String(first));
  await follow(await send("DELETE", path + placed(route), body && placed(body)));
  expect(await left()).toEqual(expected);
  // A tombstone in another partition would only hide the value.
  expect(JSON.stringify(await site.admin("GET", `${path}/latest`))).not.toContain("several partitions");
});

test("the advice for a dry run keeps the query, and that for a topic of a group keeps the group", async () => {
  const [one, other] = [await site.newTopic(), await site.newTopic()];
  const problem = await send("POST", `/elections?topic=${one}`, '{"dryRun":true}');
  expect(problem.hint).toContain(`POST /elections?topic=${one}&dry_run=1`);
  await follow(problem);

  await site.admin("PUT", "/groups/a%20b/offsets", { [one]: { 0: 0 }, [other]: { 0: 0 } });
  expect((await send("DELETE", "/groups/a%20b/offsets", '{"dry_run":true}')).status).toBe(422);
  await follow(await send("DELETE", "/groups/a%20b", JSON.stringify({ topic: one })));
  const offsets = JSON.stringify(await site.admin("GET", "/groups/a%20b/offsets"));
  expect([offsets.includes(`"${one}"`), offsets.includes(`"${other}"`)]).toEqual([false, true]);
});

test.each([
  ["/partitions/0/records?before=1", '{"dry_run":true}', "has no dry run"],
  ["/records", '{"key":"A1","dry_run":true}', "cannot be limited in that way"],
  ["/records", '{"partition":0,"dry_run":true}', "cannot be limited in that way"],
  ["/records", '{"partition":0,"older_than":"7d"}', "Delete all records of a topic"],
  ["/records", '{"partition":".."}', "Delete all records of a topic"],
  ["/records", '{"partition":[0,1]}', "Delete all records of a topic"],
  ["/records", '{"offset":1}', "?before=OFFSET"],
  ["/records", '{"key":12345678901234567890}', '"key":KEY'],
])("DELETE /topics/T%s with %s gets no request that would do more (HS16)", async (route, body, text) => {
  const { hint } = await send("DELETE", `/topics/t${route}`, body);
  expect(hint).toContain(text);
  expect(hint).not.toContain("Send:");
});

test("a parameter or segment without a value does not widen a delete", async () => {
  const { path, left } = await seats();
  for (const route of ["/", "/records/", "/partitions//records?before=latest", "/partitions/0/records?before="])
    expect((await send("DELETE", path + route)).status, route).toBeGreaterThanOrEqual(400);
  expect(await left()).toEqual(ALL);
  expect((await send("DELETE", "/reassignments?topic=")).status).toBeGreaterThanOrEqual(400);
});

test.each(["values?key=A2", "latest?key=A2", "key/A2", "records/A2"])(
  "DELETE /topics/T/%s shows the request that deletes a key",
  async (route) => {
    const { path, left } = await seats();
    const { hint } = await send("DELETE", `${path}/${route}`);
    const [, body, target] = /POST (\S+) to (\S+)$/.exec(hint!)!;
    expect(await left()).toEqual(ALL);
    expect((await send("POST", target!, body!.replace("KEY", '"A2"'))).status).toBe(201);
  },
);

test("a compacted topic that rejects the deletion of its records says why", async () => {
  const { name } = await conditionalTopic(site, 1, { "cleanup.policy": "compact" });
  expect((await send("DELETE", `/topics/${name}/records`)).detail).toContain("cleanup.policy");
});
