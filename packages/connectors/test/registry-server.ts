/** A schema registry on a port of its own, with its schemas in memory. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { MemoryRegistry } from "@vitrine/schema-registry/testing";

export interface RegistryServer extends AsyncDisposable {
  readonly url: string;
  readonly registry: MemoryRegistry;
  /** `POST /subjects/orders-value/versions`, of every call since the start. */
  readonly calls: readonly string[];
}

export async function serveRegistry(): Promise<RegistryServer> {
  const registry = new MemoryRegistry();
  const calls: string[] = [];
  const server = createServer((request, reply) => {
    calls.push(`${request.method} ${request.url!.replace(/\?.*/, "")}`);
    void text(request).then(async (body) => {
      const requestBody = body === "" ? undefined : (JSON.parse(body) as unknown);
      const [status, response] = await registry.call(request.method!, request.url!, requestBody);
      reply.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(response));
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    registry,
    calls,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      server.close();
      await once(server, "close");
    },
  };
}
