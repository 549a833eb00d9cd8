import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import { tlsFetch } from "@vitrine/security/authentication";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { createServer } from "./server.ts";
import { HANDSHAKE_MS } from "./tls-port.ts";

const authority = await createAuthority("CA");
const { key, certificate: cert } = await issueCertificate(authority, { commonName: "test", hosts: ["127.0.0.1"] });
const app = createServer({
  security: { tls: { options: { key, cert }, onChange: () => () => {} } },
  clientErrorHandler: (_error, socket) => void socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"),
});
app.get("/", () => "served");
await app.listen({ host: "127.0.0.1", port: 0 });
const { port } = app.server.address() as AddressInfo;

afterEach(() => void vi.useRealTimers());
afterAll(() => app.close());

test("HTTPS is served, and plain HTTP gets an explanation or, in a browser, a redirect", async () => {
  const address = `127.0.0.1:${port}/`;
  expect(await (await tlsFetch({ ca: authority.certificate })(`https://${address}`)).text()).toBe("served");
  const plain = (headers: Record<string, string>) => fetch(`http://${address}?a=b`, { headers, redirect: "manual" });
  const response = await plain({});
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("https://")]);
  expect((await plain({ accept: "text/html" })).headers.get("location")).toBe(`https://${address}?a=b`);
  expect((await plain({ accept: "text/html", authorization: "Bearer a" })).status).toBe(400);
  const navigation = { headers: { accept: "text/html" }, redirect: "manual" } as const;
  expect((await fetch(`http://${address}?access_token=a`, navigation)).status).toBe(400);
});

test("a silent connection is closed", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const client = connect(port, "127.0.0.1").resume();
  const [accepted] = (await once(app.server, "connection")) as [Socket];
  vi.advanceTimersByTime(HANDSHAKE_MS);
  expect(accepted.destroyed).toBe(true);
  client.destroy();
});

test("a handshake that times out is closed, whatever the handler of client errors does", () => {
  const socket = { destroy: vi.fn<TLSSocket["destroy"]>(), end: () => {} };
  app.server.emit("tlsClientError", new Error("TLS handshake timeout"), socket);
  expect(socket.destroy).toHaveBeenCalled();
});

test.each([
  ["GET / HTTP/1.1\r\nHost:[::1]:9\r\nAccept:text/html\r\n\r\n", "307"],
  ["POST / HTTP/1.1\r\nhost: a\r\naccept: text/html\r\n\r\nGET / ", "400"],
  ["GET / HTTP/1.0\r\naccept: text/html\r\n\r\n", "400"],
  ["", undefined],
])("the plain request %j gets the status %s", async (request, status) => {
  expect((await text(connect(port, "127.0.0.1").end(request))).split(" ")[1]).toBe(status);
});

test.each([
  ["GET", true],
  ["\x16", false],
])("after the bytes %j, the port closes a connection instead of leaving it to TLS: %s", async (start, isClosed) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const client = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  const [accepted] = (await once(app.server, "connection")) as [Socket];
  client.write(start);
  await once(accepted, "readable");
  vi.advanceTimersByTime(HANDSHAKE_MS);
  expect(accepted.destroyed).toBe(isClosed);
  client.destroy();
});
