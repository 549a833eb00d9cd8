import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import {
  ApiKey,
  encodeResponse,
  newListGroupsRequest,
  newSaslAuthenticateResponse,
  newSaslHandshakeResponse,
} from "@vitrine/protocol";
import { expect, test } from "vitest";
import { TcpPeerNetwork } from "../src/index.ts";

test("an unresponsive peer is logged once, however often it is retried, and once when it recovers", async () => {
  const sockets: Socket[] = [];
  let isFrozen = true;
  const server = createServer((socket) => {
    sockets.push(socket);
    // A client that times out may reset the connection.
    socket.on("error", () => {});
    socket.on("data", (frame: Buffer) => {
      if (isFrozen) return;
      const [apiKey, version, id] = [frame.readInt16BE(4), frame.readInt16BE(6), frame.readInt32BE(8)];
      if (apiKey === ApiKey.SaslHandshake)
        socket.write(encodeResponse(apiKey, version, id, newSaslHandshakeResponse({ mechanisms: ["PLAIN"] })));
      if (apiKey === ApiKey.SaslAuthenticate)
        socket.write(encodeResponse(apiKey, version, id, newSaslAuthenticateResponse()));
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const messages: string[] = [];
  const network = new TcpPeerNetwork({
    clientId: "test",
    auth: { user: "alice", secret: "s" },
    connectTimeoutMs: 200,
    logger: (_level, message) => messages.push(message),
  });
  const send = () => {
    const request = { apiKey: ApiKey.ListGroups, apiVersion: 4, clientId: null, body: newListGroupsRequest() };
    return new Promise((resolve) => network.request(1, "control", request, 5_000, resolve));
  };
  try {
    network.setEndpoints([{ nodeId: 1, host: "127.0.0.1", port }]);
    for (let tries = 0; tries < 3; tries++) expect(await send()).toMatchObject({ ok: false });
    await expect.poll(() => sockets.length).toBe(3);
    expect(messages).toEqual([expect.stringMatching(/^cannot connect to node 1 at /)]);
    isFrozen = false;
    // On a busy machine the handshake may miss the short connect timeout, so retry until it succeeds.
    await expect
      .poll(() => {
        void send();
        return messages.slice(1);
      })
      .toEqual([`node 1 at 127.0.0.1:${port} is reachable again`]);
  } finally {
    network.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  }
});
