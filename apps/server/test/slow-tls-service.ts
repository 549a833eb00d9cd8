/** A test service that responds with its client's address. It is not ready until the file `READY_FILE` exists. */
import { existsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { createServer } from "@vitrine/http-server";
import { acceptHttp2 } from "@vitrine/http-server/http2";
import { runService } from "../src/services/run-service.ts";

runService(async () => {
  while (!existsSync(process.env["READY_FILE"]!)) await delay(10);
  // Without a certificate, it can serve only connections that its parent decrypts.
  const app = createServer({ security: { tls: { options: {}, onChange: () => () => {} } } });
  acceptHttp2(app);
  return app.get("/", ({ socket }) => socket.remoteAddress);
});
