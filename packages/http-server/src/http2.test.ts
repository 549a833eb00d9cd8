import { once } from "node:events";
import { type ClientHttp2Session, connect as connectHttp2, type OutgoingHttpHeaders } from "node:http2";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import type { FastifyReply } from "fastify";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { guardRequests } from "./guard.ts";
import { acceptHttp2, HTTP2_ALPN } from "./http2.ts";
import { createServer, KEEP_ALIVE_MS } from "./server.ts";
import { HANDSHAKE_MS } from "./tls-port.ts";

const HTTP1_REQUEST = "GET / HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

async function serve(options: Parameters<typeof createServer>[0] = {}) {
  const app = createServer(options);
  const held = Promise.withResolvers<{ reply: FastifyReply }>();
  guardRequests(app, { access: {}, reject: (reply, { status }) => void reply.code(status).send() });
  acceptHttp2(app);
  app.get("/", ({ raw }) => `version ${raw.httpVersion}`);
  app.get("/held", (_request, reply) => held.resolve({ reply }));
  const url = await app.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => app.close());
  const address = { host: "127.0.0.1", port: Number(new URL(url).port) };
  return {
    app,
    address,
    held: held.promise,
    openSession: (tls = {}) => connectHttp2(url, tls).on("error", () => {}),
    async openSocket() {
      const client = connect(address).on("error", () => {});
      const [accepted] = (await once(app.server, "connection")) as [Socket];
      return { client, accepted };
    },
  };
}

async function call(session: ClientHttp2Session, headers: OutgoingHttpHeaders = {}) {
  const stream = session.request(headers).end();
  const [response] = await once(stream, "response");
  return [response[":status"], await text(stream)];
}

const closed = (emitter: NodeJS.EventEmitter) => new Promise((resolve) => emitter.once("close", resolve));

test("a client with prior knowledge passes the same guard, until the server closes", async () => {
  const { app, openSession } = await serve();
  const session = openSession();
  expect(await call(session)).toEqual([200, "version 2.0"]);
  expect(await call(session, { ":authority": "other.test" })).toEqual([421, ""]);
  expect(await call(session, { ":method": "CONNECT", ":authority": "localhost" })).toEqual([405, ""]);
  expect(session.remoteSettings).toMatchObject({ maxConcurrentStreams: 256, maxHeaderListSize: 16_384 });
  await Promise.all([app.close(), closed(session)]);
});

test("with TLS, ALPN chooses the version, and the default is HTTP/1.1", async () => {
  const authority = await createAuthority("CA");
  const { key, certificate: cert } = await issueCertificate(authority, { commonName: "test", hosts: ["127.0.0.1"] });
  const tls = { options: { key, cert }, onChange: () => () => {} };
  const { address, openSession } = await serve({ security: { tls }, http: HTTP2_ALPN as object });
  const session = openSession({ ca: authority.certificate });
  expect([await call(session), session.alpnProtocol]).toEqual([[200, "version 2.0"], "h2"]);
  for (const alpn of [{ ALPNProtocols: ["http/1.1"] }, {}]) {
    const client = connectTls({ ...address, ...alpn, ca: authority.certificate });
    client.write(HTTP1_REQUEST);
    expect(await text(client)).toMatch(/version 1\.1$/);
  }
});

test.each([
  [HTTP1_REQUEST, /^HTTP\/1.1 200/],
  ["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", /^(?!HTTP)/],
])("three bytes choose the version, even if they arrive separately (%#)", async (request, response) => {
  const { client, accepted } = await (await serve()).openSocket();
  const ended = closed(accepted);
  for (const byte of request.slice(0, 3)) {
    client.write(byte);
    await once(accepted, "data");
  }
  vi.advanceTimersByTime(HANDSHAKE_MS);
  expect(accepted.destroyed).toBe(false);
  client.write(request.slice(3));
  expect(String(await once(client, "data"))).toMatch(response);
  client.end();
  await ended;
});

test.each<[string, (client: Socket) => unknown]>([
  ["stays silent", () => vi.advanceTimersByTime(HANDSHAKE_MS)],
  ["ends", (client) => client.end("P")],
  ["resets", (client) => client.resetAndDestroy()],
])("a connection that %s before it has chosen a version is closed", async (_name, leave) => {
  const { client, accepted } = await (await serve()).openSocket();
  leave(client);
  await closed(accepted);
  client.destroy();
});

test("a session is closed after the keep-alive time, but not while it has a stream", async () => {
  const { openSession, held } = await serve();
  const session = openSession();
  const response = call(session, { ":path": "/held" });
  const { reply } = await held;
  vi.advanceTimersByTime(KEEP_ALIVE_MS);
  await closed(reply.send("late").raw);
  expect(await response).toEqual([200, "late"]);
  vi.advanceTimersByTime(KEEP_ALIVE_MS);
  await closed(session);
});
