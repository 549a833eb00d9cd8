/** Tokens in URLs, beacons and records-only origins on a secured server. */
import { type CreatedApiToken, SENDER_HEADER } from "@vitrine/api";
import { expect, onTestFinished, test, vi } from "vitest";
import { TestSocket } from "./live-server.ts";
import { startSite } from "./page-site.ts";

const origin = "https://www.shop.test";
const site = await startSite({}, ["https://*.shop.test"]);
const [topic, other] = [await site.newTopic(), await site.newTopic()];
const RECORDS = `/topics/${topic}/records`;
const POST = { method: "POST", body: '{"value":"sent"}' };

const apiToken = (body = {}) => site.admin<CreatedApiToken>("POST", "/tokens", { name: "test", ...body });
const pageToken = (body = {}) => site.admin<{ token: string }>("POST", "/page-tokens", { topics: [topic], ...body });
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const writer = await apiToken({ url: { topic } });

/** HS13: also checks that the response does not repeat the token. */
async function send({ token }: { token: string }, path: string, init?: RequestInit) {
  const response = await fetch(`${site.url}${path}${path.includes("?") ? "&" : "?"}access_token=${token}`, init);
  const text = await response.text();
  expect(JSON.stringify([...response.headers, text])).not.toContain(token.slice(-20));
  return { status: response.status, headers: response.headers, text };
}

async function counted(kind: string): Promise<number> {
  const text = await (await fetch(`${site.url}/metrics`, { headers: site.headers })).text();
  return Number(new RegExp(`^vitrine_http_url_token_${kind}_total (\\d+)`, "m").exec(text)![1]);
}

test("HA26: a URL token writes to its topic, and a page token reads its keys", async () => {
  for (const key of ["ann", "bob"]) expect((await send(writer, `${RECORDS}?key=${key}`, POST)).status).toBe(201);
  const read = await send(await pageToken({ keys: ["ann"] }), `${RECORDS}?offset=0`);
  expect(JSON.parse(read.text)).toMatchObject({ records: [{ key: "ann", value: "sent" }] });
  expect(read.headers.get("link")).toContain("cursor=");
  const withSender = JSON.stringify({ value: 1, headers: { [SENDER_HEADER]: "bob" } });
  for (const [status, path, init] of [
    [403, `/topics/${other}/records`, POST],
    [403, RECORDS, { ...POST, body: withSender }],
    [401, RECORDS, {}],
    [401, RECORDS, { method: "DELETE" }],
    [401, "/page-tokens", POST],
    [401, "/frames", POST],
    [422, `${RECORDS}?unknown=1`, POST],
    [400, "/topics/%zz/records", POST],
  ] as const)
    expect((await send(writer, path, init)).status, path).toBe(status);
});

test("HA26: other tokens are rejected in a URL, and counted", async () => {
  const before = await counted("rejections");
  const api = await apiToken({ scope: [{ resource_type: "TOPIC", resource_name: topic, operation: "WRITE" }] });
  const tokens = [
    api,
    { token: api.token.replace("_api_", "_url_") },
    await apiToken(),
    await pageToken({ operations: ["READ", "WRITE"] }),
    await pageToken({ groups: ["readers"] }),
  ];
  for (const token of tokens)
    for (const init of [{}, POST]) expect((await send(token, RECORDS, init)).status).toBe(401);
  expect(await counted("rejections")).toBe(before + 2 * tokens.length);
});

test("a URL token's errors name a wrong method or path", async () => {
  expect((await send(writer, RECORDS, { ...POST, method: "PUT" })).text).toContain("-X POST");
  expect((await send(writer, `${RECORDS}/`, POST)).text).toContain("trailing slash");
});

test("HA27: a URL token has one topic, and is no API token", async () => {
  await expect(apiToken({ url: { topic: "topic-*" } })).rejects.toThrow("one topic");
  for (const token of [writer.token, writer.token.replace("_url_", "_api_")])
    expect((await fetch(site.url + RECORDS, { ...POST, headers: bearer(token) })).status).toBe(401);
});

test("HA28: each token's requests and records are limited, and the rejections are counted", async () => {
  const slow = await apiToken({ url: { topic, records_per_s: 1 } });
  const before = await counted("throttles");
  const nowMs = Math.ceil(performance.now());
  const clock = vi.spyOn(performance, "now").mockReturnValue(nowMs);
  onTestFinished(() => clock.mockRestore());
  const write = (length: number) =>
    send(slow, RECORDS, { ...POST, body: JSON.stringify(Array.from({ length }, () => ({ value: 1 }))) });
  expect(JSON.parse((await write(101)).text)).toMatchObject({ status: 413, retriable: false });
  expect([(await write(8)).status, (await write(100)).status, (await write(1)).status]).toEqual([200, 200, 429]);
  expect((await write(1)).headers.get("retry-after")).toBe("100");
  expect((await send(writer, RECORDS, POST)).status).toBe(201);
  clock.mockReturnValue(nowMs + 100_000);
  expect((await write(1)).status).toBe(201);
  expect(await counted("throttles")).toBe(before + 3);
});

test("a batch beyond its token's rate is rejected before its envelopes are parsed (BM1)", async () => {
  const slow = await apiToken({ url: { topic, records_per_s: 1 } });
  const body = JSON.stringify(Array.from({ length: 101 }, () => ({})));
  expect(JSON.parse((await send(slow, RECORDS, { ...POST, body })).text)).toMatchObject({
    type: "/problems/token-rate",
  });
});

test.each(["URL", "page"])("a %s token has no second spelling with a rate limit of its own (HA28)", async (kind) => {
  const [{ token }, init] = kind === "URL" ? [writer, POST] : [await pageToken(), {}];
  expect((await send({ token }, RECORDS, init)).status).toBeLessThan(300);
  const [start, last] = [token.slice(0, -1), token.charCodeAt(token.length - 1)];
  // Base64 decoders ignore padding, other characters, and the last two bits.
  for (const spelling of [`${token}=`, `${token}.`, `${token}~`, start + String.fromCharCode(last + 1)])
    expect((await send({ token: spelling }, RECORDS, init)).status, spelling).toBe(401);
});

test.each([
  ["its rate allows the rest", { records: 112, taken: 112, failed: 0 }],
  ["its token is revoked", { taken: 110, error: { status: 401 } }],
])("HA28: a stream beyond the credit waits until %s", async (_, expected) => {
  const slow = await apiToken({ url: { topic, records_per_s: 1 } });
  const before = await counted("slowdowns");
  const nowMs = Math.ceil(performance.now());
  const clock = vi.spyOn(performance, "now").mockReturnValue(nowMs);
  onTestFinished(() => clock.mockRestore());
  const lines = { method: "POST", headers: { prefer: "return=minimal" }, body: "1\n".repeat(112) };
  const response = send(slow, `/topics/${topic}/values?split=lines`, lines);
  await expect.poll(() => counted("slowdowns")).toBe(before + 1);
  if ("error" in expected) await fetch(`${site.url}/tokens/${slow.id}`, { method: "DELETE", headers: site.headers });
  else clock.mockReturnValue(nowMs + 2_000);
  expect(JSON.parse((await response).text)).toMatchObject(expected);
});

test("HA28: a slowed stream gets live receipts, whose failure reveals a disconnect", async () => {
  const { token } = await apiToken({ url: { topic, records_per_s: 1 } });
  const body = new ReadableStream({ start: (lines) => lines.enqueue(Buffer.from("1\n".repeat(1_000))) });
  const url = `${site.url}/topics/${topic}/values?split=lines&access_token=${token}`;
  const response = await fetch(url, { method: "POST", body, duplex: "half" });
  expect(response.status).toBe(200);
  await response.body!.cancel();
});

test("HS12: a beacon may include cookies, but they do not authenticate it", async () => {
  const allowsCookies = async (method: string, path: string) => {
    const headers = {
      origin,
      "access-control-request-method": method,
      "access-control-request-headers": "content-type",
    };
    return (await send(writer, path, { method: "OPTIONS", headers })).headers.has("access-control-allow-credentials");
  };
  expect(await allowsCookies("POST", RECORDS)).toBe(true);
  expect(await allowsCookies("GET", RECORDS)).toBe(false);
  expect(await allowsCookies("POST", `${RECORDS}/read`)).toBe(false);
  const session = await fetch(`${site.url}/session`, {
    ...POST,
    body: '{"username":"admin","password":"admin-password"}',
  });
  const cookie = session.headers.get("set-cookie")!.split(";")[0]!;
  expect((await fetch(site.url + RECORDS, { ...POST, headers: { cookie, origin: site.url } })).status).toBe(201);
  expect((await fetch(site.url + RECORDS, { ...POST, headers: { cookie, origin } })).status).toBe(401);
  const described = await fetch(`${site.url}/session`, { headers: { cookie, origin } });
  expect(await described.json()).toMatchObject({ security: { user: null } });
});

test("HS11: the limit of an origin applies to an administrator's WebSocket, also after a renewal", async () => {
  const { token } = await apiToken();
  const client = await TestSocket.ready(Number(new URL(site.url).port), { origin, ...bearer(token) });
  onTestFinished(() => client.socket.terminate());
  for (const frame of [{ view: "metrics" }, { view: "quorum" }, { topics: ["_schemas"] }]) {
    client.send({ t: "sub", id: 1, ...frame });
    expect(await client.next("error")).toMatchObject({ problem: { type: "/problems/records-only-origin" } });
    client.send({ t: "auth", token });
    await client.next("authed");
  }
});
