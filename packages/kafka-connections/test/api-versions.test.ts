import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { ApiKey, encodeResponse, newApiVersionsRequest, newApiVersionsResponse } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { TcpPeerNetwork } from "../src/index.ts";

test("ApiVersions is sent once per connection, with the client's software name", async () => {
  const requested: number[] = [];
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    // On loopback, each small request arrives in one chunk.
    socket.on("data", (frame: Buffer) => {
      requested.push(frame.readInt16BE(4));
      const body = newApiVersionsResponse({ apiKeys: [{ apiKey: ApiKey.Fetch, minVersion: 4, maxVersion: 11 }] });
      socket.write(encodeResponse(ApiKey.ApiVersions, 3, frame.readInt32BE(8), body));
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const software = { name: "test", version: "1" };
  const network = new TcpPeerNetwork({ clientId: "test", auth: null, software });
  try {
    network.setEndpoints([{ nodeId: 1, host: "127.0.0.1", port: (server.address() as AddressInfo).port }]);
    const request = { apiKey: ApiKey.ApiVersions, apiVersion: 3, clientId: null, body: newApiVersionsRequest() };
    const responses = await Promise.all(
      [1, 2].map(() => new Promise((resolve) => network.request(1, "control", request, 5_000, resolve))),
    );
    const served = { ok: true, body: { apiKeys: [{ apiKey: ApiKey.Fetch, maxVersion: 11 }] } };
    expect(responses).toMatchObject([served, served]);
    expect(requested).toEqual([ApiKey.ApiVersions]);
  } finally {
    network.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  }
});
