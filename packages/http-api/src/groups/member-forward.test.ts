import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { FastifyRequest } from "fastify";
import { expect, onTestFinished, test, vi } from "vitest";
import { serve } from "../../test/harness.ts";
import { HOP, hostingBroker } from "./member-forward.ts";

test.each([
  ["broker12-0123456789", {}, 12],
  ["broker12-0123456789", { [HOP]: "1" }, null],
  ["broker1-0123456789", {}, null],
  ["broker3-0123456789", {}, null],
  ["broker4-0123456789", {}, null],
  ["my-broker12-0123456789", {}, null],
  ["broker12-0123456789a", {}, null],
])("broker 1 forwards %s with %j to: %s", (member, headers, id) => {
  const brokers = [
    { id: 1, httpPort: 1 },
    { id: 3, httpPort: 0 },
    { id: 12, httpPort: 2 },
  ];
  const engine = { selfId: 1, broker: (wanted: number) => brokers.find((one) => one.id === wanted) } as Engine;
  expect(hostingBroker(engine, member, { headers } as FastifyRequest)?.id ?? null).toBe(id);
});

test("a forwarded request is marked, and its failure says whether the broker may have received it", async () => {
  const seen: unknown[] = [];
  const other = createServer((request, response) => {
    if (seen.push([request.url, request.headers[HOP]]) === 1) response.writeHead(204).end();
    else request.socket.destroy();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { engine, app } = await serve();
  const broker = { ...engine.broker(2)!, httpPort: (other.address() as AddressInfo).port };
  vi.spyOn(engine, "brokers").mockReturnValue([broker]);
  const url = "/v1/groups/g/members/broker2-0123456789/records?limit=1";
  const poll = () => app.inject({ url, headers: { host: "localhost" } });
  const { statusCode, headers } = await poll();
  expect([statusCode, headers["vitrine-served-by"]]).toEqual([204, "broker 2"]);
  expect(seen).toEqual([[expect.stringContaining(url.slice(3)), "1"]]);
  expect((await poll()).json()).toMatchObject({
    status: 502,
    side_effects: "possible",
    hint: expect.stringContaining("poll"),
  });
  // Nothing listens at the client's port of an open connection.
  const socket = connect(broker.httpPort, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  broker.httpPort = socket.localPort!;
  const unreachable = { status: 503, side_effects: "none", retriable: true, hint: expect.stringContaining("join") };
  expect((await poll()).json()).toMatchObject(unreachable);
});

test("a compressed commit is forwarded with its encoding", async () => {
  const other = createServer((request, response) => {
    void buffer(request).then((body) => response.end(`${request.headers["content-encoding"]} ${body.toHex()}`));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { engine, app } = await serve();
  const broker = { ...engine.broker(2)!, httpPort: (other.address() as AddressInfo).port };
  vi.spyOn(engine, "brokers").mockReturnValue([broker]);
  const payload = gzipSync("{}");
  const url = "/groups/g/members/broker2-0123456789/commit";
  const { body } = await app.inject({ method: "POST", url, payload, headers: { "content-encoding": "gzip" } });
  expect(body).toBe(`gzip ${payload.toHex()}`);
});
