import { Agent, createServer, request as httpRequest, type RequestListener } from "node:http";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

test("the gateway proxies the method, path, query and body to a service, without the headers that the guard checked", async () => {
  const server = createServer((request, reply) => {
    let body = "";
    request.on("data", (chunk: Buffer) => (body += chunk.toString()));
    request.on("end", () => {
      const { method, url, headers } = request;
      reply.writeHead(201, { "content-type": "application/json", location: "/x" });
      reply.end(JSON.stringify({ method, url, body, names: Object.keys(headers).toSorted() }));
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const h = await serve({ services: () => ({ connect: address, taken: null }) });
  const page = { "sec-fetch-site": "same-origin", cookie: "secret=1" };
  for (const before of ["", "/v1"])
    expect(
      await h.send("PUT", `${before}/services/connect/connectors/a%2Fb/config?x=1`, { a: "1" }, page),
    ).toMatchObject({
      status: 201,
      headers: { location: "/x" },
      json: {
        method: "PUT",
        url: "/connectors/a%2Fb/config?x=1",
        body: '{"a":"1"}',
        names: ["connection", "content-length", "content-type", "host", "vitrine-actor", "vitrine-faults"],
      },
    });
  expect((await h.send("GET", "/services/connect/")).json).toMatchObject({ method: "GET", url: "/", body: "" });
  // Two slashes must not select another host or port.
  const other = createServer((_request, reply) => reply.end("{}")).listen(0, "127.0.0.1");
  await once(other, "listening");
  const elsewhere = `//127.0.0.1:${(other.address() as AddressInfo).port}/x`;
  expect((await h.send("GET", `/services/connect${elsewhere}`)).json).toMatchObject({ url: elsewhere });
  other.close();
  expect((await h.send("GET", "/services/other/x")).status).toBe(404);
  expect((await h.send("GET", "/services/taken/x")).json["detail"]).toContain("its port was in use at start-up");
  server.close();
  server.closeAllConnections();
  await once(server, "close");
  expect(await h.send("GET", "/services/connect/")).toMatchObject({
    status: 503,
    json: { title: "Service not responding" },
  });
});

test("a change whose response from a service is lost has possible side effects", async () => {
  const server = createServer((request) => request.socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const h = await serve({ services: () => ({ connect: address }) });
  const sideEffectsOf = async (method: "GET" | "DELETE") =>
    (await h.send(method, "/services/connect/connectors/a")).json["side_effects"];
  expect([await sideEffectsOf("DELETE"), await sideEffectsOf("GET")]).toEqual(["possible", "none"]);
  server.close();
  await once(server, "close");
  expect(await sideEffectsOf("DELETE")).toBe("none");
});

test("an EventSource is told to reconnect while the SQL service is stopping or down", async () => {
  const server = createServer((_request, reply) => reply.writeHead(503).end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { app } = await serve({ services: () => ({ ksql: address }) });
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  const watch = async () => {
    const headers = { accept: "text/event-stream", "cache-control": "no-cache" };
    const response = await fetch(`${base}/sql/tables/t/changes`, { headers });
    return `${response.status} ${await response.text()}`;
  };
  expect(await watch()).toMatch(/^200 retry: 2000\nevent: error\ndata: .*is not available/);
  await server[Symbol.asyncDispose]();
  expect(await watch()).toMatch(/^200 retry: 2000\nevent: error\ndata: .*is not responding/);
});

test("a connection is reusable after a body that the service did not read", async () => {
  const open = async (response: RequestListener) => {
    const server = createServer(response).listen(0, "127.0.0.1");
    await once(server, "listening");
    return { server, address: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  };
  const early = await open((_request, reply) => reply.writeHead(413, { connection: "close" }).end("{}"));
  const gone = await open(() => {});
  gone.server.close();
  await once(gone.server, "close");
  const { app } = await serve({ services: () => ({ early: early.address, gone: gone.address }) });
  const base = await app.listen({ port: 0, host: "127.0.0.1" });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const send = async (path: string, body: string) => {
    const sent = httpRequest(base + path, { method: "POST", agent }).end(body);
    const [reply] = (await once(sent, "response")) as [AsyncIterable<Buffer> & { readonly statusCode: number }];
    for await (const chunk of reply) expect(chunk.length).toBeGreaterThan(0);
    return reply.statusCode;
  };
  const large = "x".repeat(5_000_000);
  for (const path of ["/services/gone/x", "/services/early/x"])
    expect([await send(path, large), await send("/services/none/x", "")]).toEqual([expect.any(Number), 404]);
  agent.destroy();
  early.server.close();
});
