/** The routes that serve files, the index and health checks, and those that pass a call on to an option. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, expect, test } from "vitest";
import { serve } from "../../test/harness.ts";
import type { HttpApiOptions } from "../index.ts";

const FILES = {
  "console/index.html": '<link href="./assets/app.css"><script src="./assets/app.js"></script>',
  "console/favicon.svg": "<svg/>",
  "console/.secret.txt": "hidden",
  "console/assets/app.js": "let long;".repeat(200),
  "console/assets/app.css": "p{}",
  "console/assets/logo.png": "png".repeat(500),
  "images/flow.svg": "<svg></svg>",
  "client.js": "the client",
  "stores.js": "the stores",
};
const directory = mkdtempSync(join(tmpdir(), "vitrine-pages-"));
afterAll(() => rmSync(directory, { recursive: true }));
mkdirSync(join(directory, "console/assets"), { recursive: true });
mkdirSync(join(directory, "images"));
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text);
const PATHS = { consoleDir: join(directory, "console"), clientFile: join(directory, "client.js") };

async function start(options: Partial<HttpApiOptions>) {
  const { app, engine } = await serve(options);
  const get = (url: string, headers = {}) => app.inject({ url, headers: { host: "localhost", ...headers } });
  return { engine, get };
}

test("each file is served with its own content, type, cache policy and tag", async () => {
  const { get } = await start(PATHS);
  const IMMUTABLE = "public, max-age=31536000, immutable";
  const SCRIPT = "text/javascript; charset=utf-8";
  const served = [
    ["/favicon.svg", "console/favicon.svg", "image/svg+xml", "no-cache"],
    ["/assets/app.js", "console/assets/app.js", "application/javascript; charset=utf-8", IMMUTABLE],
    ["/assets/app.css", "console/assets/app.css", "text/css; charset=utf-8", IMMUTABLE],
    ["/assets/logo.png", "console/assets/logo.png", "image/png", IMMUTABLE],
    ["/client.js", "client.js", SCRIPT, "no-cache"],
    ["/stores.js", "stores.js", SCRIPT, "no-cache"],
  ] as const;
  const tags = new Set<unknown>();
  for (const [url, file, type, cache] of served) {
    const { body, headers } = await get(url);
    expect([body, headers["content-type"], headers["cache-control"]]).toEqual([FILES[file], type, cache]);
    expect((await get(url, { "if-none-match": headers.etag })).statusCode).toBe(304);
    // Only this file is large enough to be compressed.
    const gzip = await get(url, { "accept-encoding": "br, gzip" });
    const isCompressed = url === "/assets/app.js";
    expect(isCompressed ? gunzipSync(gzip.rawPayload).toString() : gzip.body).toBe(FILES[file]);
    expect([gzip.headers["content-type"], gzip.headers["cache-control"]]).toEqual([type, cache]);
    tags.add(headers.etag).add(gzip.headers.etag);
  }
  expect(tags.size).toBe(served.length + 1);
  for (const url of ["/queues.js", "/.secret.txt", "/assets/old.js", "/assets/..%2Ffavicon.svg"])
    expect((await get(url)).statusCode, url).toBe(404);
  for (const url of ["/", "/c/topics/orders", "/settings"])
    expect((await get(url, { accept: "text/html" })).body).toBe(
      '<link href="/assets/app.css"><script src="/assets/app.js"></script>',
    );
});

test("a request for a file that the build lacks gets a 404 that no cache stores", async () => {
  const { get } = await start({ ...PATHS, docsDir: directory, pathPrefix: "/kafka" });
  const names = [
    "old.js",
    "",
    "app.js/",
    "app.js/x",
    "%00",
    "..%5Cfavicon.svg",
    "%2e%2e%2findex.html",
    "x".repeat(300),
  ];
  for (const path of [...names.map((name) => `/assets/${name}`), "/docs/old.webp"]) {
    const response = await get(`/kafka${path}`, { "accept-encoding": "gzip" });
    expect([response.statusCode, response.json().type, response.headers["cache-control"]], path).toEqual([
      404,
      expect.stringMatching(/\/unknown-file$/),
      "no-store",
    ]);
  }
  expect((await get("/kafka/topcs")).json()).toMatchObject({ status: 404, hint: expect.stringContaining("/topics") });
});

test("the console's files and the manual's images have the security headers of its page", async () => {
  const { get } = await start({ ...PATHS, docsDir: directory });
  const page = (await get("/settings")).headers;
  for (const url of ["/favicon.svg", "/assets/app.js", "/docs/flow.svg"])
    expect((await get(url, { range: "bytes=9000-" })).headers, url).toMatchObject({
      "content-type": expect.stringMatching(url.endsWith(".svg") ? /^image\/svg\+xml/ : /javascript/),
      "content-security-policy": page["content-security-policy"],
      "x-content-type-options": "nosniff",
      vary: "Accept-Encoding, Origin",
    });
});

test("a file that is missing from a replaced installation is a temporary error that names the cause", async () => {
  const { get } = await start({ ...PATHS, installationFailure: () => "npm removed it" });
  expect((await get("/queues.js")).json()).toMatchObject({
    status: 503,
    detail: expect.stringContaining("npm removed"),
  });
});

test("a ticket signs a browser in once", async () => {
  const processControl = { rows: () => [], run: () => Promise.reject(new Error("unused")), onChange: () => () => {} };
  const { get } = await start({ ...PATHS, processControl });
  const [first, second] = [await get("/?ticket=printed"), await get("/?ticket=printed")];
  expect([first.headers.location, second.headers.location]).toEqual(["/", "/#link-rejected"]);
  expect(second.headers).not.toHaveProperty("set-cookie");
  const cookie = String(first.headers["set-cookie"]).split(";")[0];
  expect([(await get("/session", { cookie })).json(), (await get("/session")).json()]).toEqual([
    { control: true },
    { control: false },
  ]);
});

test("the index names the server, and its links begin with the path prefix", async () => {
  const { engine, get } = await start({ pathPrefix: "/kafka", version: "9.8.7" });
  const { links, ...index } = (await get("/kafka/v1")).json<{ links: Record<string, string> }>();
  expect(index).toMatchObject({ name: "vitrine", version: "9.8.7", role: "gateway", cluster_id: engine.clusterId });
  for (const name of ["topics", "queues", "brokers", "cluster"]) expect(links[name]).toBe(`/kafka/v1/${name}`);
  expect(Object.values(links).filter((link) => !link.startsWith("/kafka/"))).toEqual([]);
});

test("readiness needs every check of the requested kind, and lists those that fail", async () => {
  const check = (name: string, ok: boolean) => ({ name, ok, detail: `about ${name}` });
  const state = { isInstalled: true };
  const { get } = await start({
    health: () => [check("disk", true), check("installation", state.isInstalled), check("metadata", true)],
    syncChecks: async () => ({ broker: [check("replicas", true)], cluster: [check("spare", false)] }),
  });
  const ready = async (query = "") => {
    const { statusCode, body } = await get(`/readyz${query}`);
    return statusCode === 422 ? statusCode : `${statusCode} ${body}`;
  };
  expect(await ready()).toBe("200 ready\n");
  expect(String(await ready("?verbose=1")).match(/^\[.\] metadata.*/gm)).toEqual(["[+] metadata: about metadata"]);
  state.isInstalled = false;
  expect(await ready()).toBe("503 not ready\ninstallation: about installation\n");
  expect(await ready("?sync=cluster")).toBe("503 not ready\nspare: about spare\n");
  expect(await ready("?sync=broker")).toBe(422);
  expect((await get("/livez")).body).toBe("ok\n");
});
