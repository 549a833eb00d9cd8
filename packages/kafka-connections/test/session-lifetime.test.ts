import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import {
  ApiKey,
  encodeResponse,
  newListGroupsRequest,
  newListGroupsResponse,
  newSaslAuthenticateResponse,
  newSaslHandshakeResponse,
} from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import { TcpPeerNetwork } from "../src/index.ts";

const LIFETIME_MS = 20;

test("an expiring session gets no new requests, and completes those in flight (KIP-368)", async () => {
  const requested: { readonly socket: Socket; readonly respond: () => void }[] = [];
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    // On loopback, each small request arrives in one chunk.
    socket.on("data", (frame: Buffer) => {
      const [apiKey, version, id] = [frame.readInt16BE(4), frame.readInt16BE(6), frame.readInt32BE(8)];
      const response = (body: object) => socket.write(encodeResponse(apiKey, version, id, body));
      if (apiKey === ApiKey.SaslHandshake) response(newSaslHandshakeResponse({ mechanisms: ["PLAIN"] }));
      else if (apiKey === ApiKey.SaslAuthenticate)
        response(newSaslAuthenticateResponse({ sessionLifetimeMs: LIFETIME_MS }));
      // Like a broker with `connections.max.reauth.ms`, disconnect a request in an expired session.
      else if (requested.some((one) => one.socket === socket)) socket.destroy();
      else requested.push({ socket, respond: () => response(newListGroupsResponse()) });
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const network = new TcpPeerNetwork({ clientId: "test", auth: { user: "alice", secret: "s" } });
  const send = () => {
    const request = { apiKey: ApiKey.ListGroups, apiVersion: 4, clientId: null, body: newListGroupsRequest() };
    return new Promise((resolve) => network.request(1, "control", request, 30_000, resolve));
  };
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  try {
    network.setEndpoints([{ nodeId: 1, host: "127.0.0.1", port: (server.address() as AddressInfo).port }]);
    const first = send();
    await expect.poll(() => requested.length).toBe(1);
    clock.mockReturnValue(LIFETIME_MS);
    const second = send();
    await expect.poll(() => requested.length).toBe(2);
    requested[1]!.respond();
    expect(await second).toMatchObject({ ok: true });
    const closed = once(sockets[0]!, "close");
    requested[0]!.respond();
    expect(await first).toMatchObject({ ok: true });
    await closed;
    expect(sockets).toHaveLength(2);
  } finally {
    clock.mockRestore();
    network.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  }
});
