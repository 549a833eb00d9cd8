import { once } from "node:events";
import { connect, type AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

test("closing a server does not wait for unused connections", async () => {
  const { app } = await serve();
  // No timeout may close the connection instead.
  app.server.headersTimeout = 0;
  await app.listen({ port: 0, host: "127.0.0.1" });
  const socket = connect((app.server.address() as AddressInfo).port, "127.0.0.1");
  const accepted = once(app.server, "connection");
  await Promise.all([once(socket, "connect"), accepted]);
  const gone = once(socket, "close");
  await app.close();
  await gone;
  expect(socket.destroyed).toBe(true);
});
