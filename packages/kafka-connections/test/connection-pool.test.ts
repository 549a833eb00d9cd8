import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import {
  ApiKey,
  encodeResponse,
  newListGroupsRequest,
  newListGroupsResponse,
  newSaslAuthenticateResponse,
  newSaslHandshakeResponse,
} from "@vitrine/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { TcpPeerNetwork } from "../src/index.ts";

test("after a burst of long polls, the pool closes the connections that it no longer uses", async () => {
  const sockets = new Set<Socket>();
  const responses = new Map<number, () => void>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => {}).on("close", () => sockets.delete(socket) && server.emit("change"));
    socket.on("data", (frame: Buffer) => {
      const [apiKey, version, id] = [frame.readInt16BE(4), frame.readInt16BE(6), frame.readInt32BE(8)];
      if (apiKey === ApiKey.SaslHandshake)
        socket.write(encodeResponse(apiKey, version, id, newSaslHandshakeResponse({ mechanisms: ["PLAIN"] })));
      if (apiKey === ApiKey.SaslAuthenticate)
        socket.write(encodeResponse(apiKey, version, id, newSaslAuthenticateResponse()));
      if (apiKey === ApiKey.ListGroups)
        responses.set(responses.size, () => socket.write(encodeResponse(apiKey, version, id, newListGroupsResponse())));
      server.emit("change");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const logger = vi.fn<() => void>();
  const network = new TcpPeerNetwork({ clientId: "test", auth: { user: "alice", secret: "s" }, logger });
  onTestFinished(() => {
    network.close();
    server.close();
    vi.useRealTimers();
  });
  network.setEndpoints([{ nodeId: 1, host: "127.0.0.1", port: (server.address() as AddressInfo).port }]);
  /** Resolves when the server has the request, with a function that completes it. */
  const poll = async () => {
    const at = responses.size;
    const request = { apiKey: ApiKey.ListGroups, apiVersion: 4, clientId: null, body: newListGroupsRequest() };
    const result = new Promise((resolve) => network.request(1, "poll", request, 600_000, resolve));
    while (!responses.has(at)) await once(server, "change");
    return async () => {
      responses.get(at)!();
      expect(await result).toMatchObject({ ok: true });
    };
  };
  const shrinksTo = async (count: number) => {
    vi.advanceTimersByTime(60_000);
    while (sockets.size > count) await once(server, "change");
  };

  const polls = [];
  while (polls.length < 8) polls.push(await poll());
  expect(sockets.size).toBe(8);
  for (const complete of polls.slice(0, -1)) await complete();
  await shrinksTo(3);
  expect(network.pollConnections()).toEqual(new Map([[1, 3]]));
  await polls.at(-1)!();
  await shrinksTo(2);
  for (const complete of [await poll(), await poll(), await poll()]) await complete();
  expect(sockets.size).toBe(3);
  // The peer was not reported as lost.
  expect(logger).not.toHaveBeenCalled();
});
