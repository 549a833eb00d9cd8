import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect as connectTcp } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { connect } from "node:tls";
import { nodeFetch, tlsFetch } from "@vitrine/security/authentication";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { isAlive } from "../supervisor/process-identity.ts";
import { ServicePort } from "./service-port.ts";

const httpAccess = { allowedHosts: [], allowedOrigins: [], pathPrefix: "" };
const START = {
  options: { host: "127.0.0.1", port: 0, httpAccess, connectConfig: null, sqlConfig: null },
  commandConfig: null,
  dataDir: null,
  access: {},
  services: {},
  sqlStateDir: "",
};

const ports: ServicePort[] = [];
afterEach(() => Promise.all(ports.splice(0).map((port) => port.close())));

async function openPort(
  host = "127.0.0.1",
  outputFile: string | null = null,
): Promise<{ port: ServicePort; url: string }> {
  const port = new ServicePort({
    title: "Echo",
    entry: new URL("../../test/echo-service.ts", import.meta.url),
    start: { bootstrap: [{ host, port: 1 }], ...START },
    outputFile,
    env: process.env,
  });
  ports.push(port);
  const opened = await port.listen(0, "127.0.0.1");
  if ("error" in opened) throw new Error(opened.error);
  return { port, url: `http://127.0.0.1:${opened.port}` };
}

interface Echo {
  readonly status: number;
  readonly text: string;
}

/** Uses a new connection for each request, which `fetch` does not guarantee. */
function call(url: string, body = "", headers: Record<string, string> = {}): Promise<Echo> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { method: "POST", agent: new Agent(), headers }, (reply) => {
      let text = "";
      reply.on("data", (chunk: Buffer) => (text += chunk.toString()));
      reply.on("end", () => resolve({ status: reply.statusCode ?? 0, text }));
    });
    outgoing.on("error", reject);
    outgoing.end(body);
  });
}

test("the first request starts the process, which checks Host and Origin; after a crash the next one restarts it", async () => {
  const { port, url } = await openPort();
  expect(port.pid).toBeNull();
  const large = "x".repeat(300_000);
  const replies = await Promise.all([call(`${url}/a`, large), call(`${url}/b`), call(`${url}/c`)]);
  const first = replies.map(({ text }) => JSON.parse(text) as { pid: number; url: string; body: string });
  expect(first.map((reply) => reply.url)).toEqual(["/a", "/b", "/c"]);
  expect(first[0]!.body).toBe(large);
  expect(new Set(first.map((reply) => reply.pid))).toEqual(new Set([port.pid]));

  const strange = await call(url, "", { host: "evil.example.org" });
  expect(strange.status).toBe(421);
  const foreign = await call(url, "", { origin: "http://evil.example.org" });
  expect(foreign.status).toBe(403);
  expect(JSON.parse(foreign.text)).toMatchObject({ error_code: 403 });

  await expect(call(`${url}/crash`)).rejects.toThrow("socket hang up");
  const after = JSON.parse((await call(`${url}/again`)).text) as { pid: number };
  expect(after.pid).not.toBe(first[0]!.pid);

  await port.close();
  expect(isAlive(after.pid)).toBe(false);
});

test("a service that cannot start returns the reason to waiting clients", async () => {
  const { url } = await openPort("nowhere");
  const { status, text } = await call(url, "something");
  expect(status).toBe(503);
  expect(JSON.parse(text)).toEqual({
    error_code: 503,
    message: "Echo: failed to start: there is no cluster at nowhere",
  });
});

test("a secured service that cannot start responds over TLS, without the reason", async () => {
  const authority = await createAuthority("Test CA");
  const sourceFor = async (host: string) => {
    const { key, certificate } = await issueCertificate(authority, { commonName: "test", hosts: [host] });
    return { options: { key, cert: certificate }, onChange: () => () => {} };
  };
  const start = { ...START, security: {} };
  const port = new ServicePort({
    title: "Echo",
    entry: new URL("../../test/echo-service.ts", import.meta.url),
    start: { ...start, bootstrap: [{ host: "nowhere", port: 1 }] },
    outputFile: "/dev/null",
    env: process.env,
    tls: await sourceFor("127.0.0.1"),
    supportsHttp2: true,
    nodeTls: await sourceFor(INTERNAL_SERVER_NAME),
  });
  ports.push(port);
  const { port: number } = (await port.listen(0, "127.0.0.1")) as { port: number };
  const ca = authority.certificate;
  const overHttp2 = textOf(connectHttp2(`https://127.0.0.1:${number}`, { ca }).request());
  const clients = [tlsFetch({ ca }), nodeFetch({ ca, secret: "secret" })];
  for (const response of await Promise.all(clients.map((send) => send(`https://127.0.0.1:${number}`))))
    expect(await response.json()).toEqual({ error_code: 503, message: "Echo: failed to start: see its log" });
  expect(await overHttp2).toContain("failed to start: see its log");
});

test("TLS handshakes finish before the service is ready, and it sees the client's address", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-service-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const authority = await createAuthority("Test CA");
  const { key, certificate } = await issueCertificate(authority, { commonName: "test", hosts: ["127.0.0.1"] });
  const port = new ServicePort({
    title: "Slow",
    entry: new URL("../../test/slow-tls-service.ts", import.meta.url),
    start: { bootstrap: [], ...START, security: {} },
    outputFile: null,
    env: { ...process.env, READY_FILE: join(dir, "ready") },
    tls: { options: { key, cert: certificate }, onChange: () => () => {} },
    supportsHttp2: true,
  });
  ports.push(port);
  const { port: number } = (await port.listen(0, "127.0.0.1")) as { port: number };
  // macOS has only one loopback address.
  const localAddress = process.platform === "darwin" ? "127.0.0.1" : "127.0.0.2";
  const options = { ca: authority.certificate, localAddress };
  const [http1, http2] = [connect(number, "127.0.0.1", options), connectHttp2(`https://127.0.0.1:${number}`, options)];
  await Promise.all([once(http1, "secureConnect"), once(http2, "connect")]);
  expect((await call(`http://127.0.0.1:${number}`)).text).toContain("This port uses TLS");
  http1.write("GET / HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
  const responses = Promise.all([textOf(http1), textOf(http2.request())]);
  writeFileSync(join(dir, "ready"), "");
  expect(await responses).toEqual([expect.stringContaining(`\r\n\r\n${localAddress}`), localAddress]);
  http2.destroy();
});

const pidIn = ({ text }: Echo) => (JSON.parse(text) as { pid: number }).pid;

test("a service keeps serving if its log cannot be written", async () => {
  for (const file of ["/dev/null/service.out", "/dev/full"]) {
    const { url } = await openPort("127.0.0.1", file);
    const [first, second] = [await call(`${url}/a`), await call(`${url}/b`)];
    expect([first.status, second.status]).toEqual([200, 200]);
    expect(pidIn(first)).toBe(pidIn(second));
  }
});

test("a service gets its parent's time limit to stop, and logs that it was exceeded", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-service-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { port, url } = await openPort("stuck", join(dir, "out"));
  await call(url);
  await port.close(20);
  expect(readFileSync(join(dir, "out"), "utf8")).toContain("did not stop within 20 ms");
});

test("a port in use is returned as an error", async () => {
  const { url } = await openPort();
  const other = new ServicePort({
    title: "Echo",
    entry: new URL("../../test/echo-service.ts", import.meta.url),
    start: { bootstrap: [], ...START },
    outputFile: null,
    env: process.env,
  });
  expect(await other.listen(Number(new URL(url).port), "127.0.0.1")).toEqual({ error: "EADDRINUSE" });
});

test("a report starts no process, and a crash is reported only if the service has work", async () => {
  const { port, url } = await openPort();
  const untilState = (state: string) => expect.poll(() => port.report(), { timeout: 30_000 }).toMatchObject({ state });
  expect(await port.report()).toEqual({ state: "idle", reason: null });
  expect(port.pid).toBeNull();
  await call(url);
  await untilState("running");
  process.kill(port.pid!, "SIGKILL");
  await untilState("idle");
  await port.startProcess();
  await untilState("running");
  process.kill(port.pid!, "SIGKILL");
  await untilState("stopped");
  await port.stopProcess();
  expect(await port.report()).toEqual({ state: "idle", reason: null });
});

async function openDeferring() {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-service-"));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const opened = await openPort("deferring", join(dir, "out"));
  const untilState = (state: string) =>
    expect.poll(() => opened.port.report(), { timeout: 30_000 }).toMatchObject({ state });
  return { ...opened, untilState, log: () => readFileSync(join(dir, "out"), "utf8") };
}

test("deferred work begins once, before the first accepted request", async () => {
  const { port, url, log } = await openDeferring();
  await once(connectTcp(Number(new URL(url).port), "127.0.0.1").end(), "close");
  const others = await Promise.all([
    call(url, "", { host: "evil.example.org" }),
    call(url, "", { origin: "http://evil.example.org" }),
    fetch(`${url}/unknown`),
  ]);
  expect(others.map(({ status }) => status)).toEqual([421, 403, 404]);
  expect([log(), port.isIdle]).toEqual(["", true]);
  const rejections = expect.arrayContaining([expect.anything()]);
  expect(await port.report()).toEqual({ state: "idle", reason: null, errors: rejections });

  await Promise.all([call(`${url}/a`), call(`${url}/a`)]);
  expect([log(), port.isIdle]).toEqual(["work\n/a\n/a\n", false]);
});

test("a health check begins the deferred work", async () => {
  const { url, log } = await openDeferring();
  await call(`${url}/health`);
  expect(log()).toBe("work\n");
});

test("deferred work is resumed without a request, also after a crash, but not after a stop", async () => {
  const { port, url, log, untilState } = await openDeferring();
  await fetch(`${url}/unknown`);
  await port.startProcess();
  await untilState("running");
  expect(log()).toBe("work\n");
  process.kill(port.pid!, "SIGKILL");
  await untilState("stopped");
  // This connection starts the next process before the restart is due.
  await fetch(`${url}/unknown`);
  expect(log()).toBe("work\nwork\n");
  await port.stopProcess();
  await fetch(`${url}/unknown`);
  expect([log(), port.isIdle]).toEqual(["work\nwork\n", true]);
});

test("deferred work that fails is a failed start", async () => {
  const { port, url } = await openPort("declining", "/dev/null");
  await fetch(`${url}/unknown`);
  const first = port.pid;
  const { status, text } = await call(url, "something");
  expect(status).toBe(503);
  expect(JSON.parse(text)).toEqual({ error_code: 503, message: "Echo: failed to start: the work is not ours" });
  await expect
    .poll(() => port.report(), { timeout: 30_000 })
    .toMatchObject({ state: "stopped", reason: "its process failed to start with exit code 1" });
  expect((await fetch(`${url}/unknown`)).status).toBe(404);
  expect([null, first]).not.toContain(port.pid);
});
