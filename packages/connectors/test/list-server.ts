/** An HTTP server on loopback for tests of the HTTP source. */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";

interface ListRequest {
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface ListResponse {
  readonly status?: number;
  readonly headers?: Record<string, string>;
  readonly body?: string | Buffer;
}

export async function startListServer(respond: (request: ListRequest) => ListResponse) {
  const requests: ListRequest[] = [];
  const server = createServer(async (incoming, response) => {
    let body = "";
    for await (const chunk of incoming) body += String(chunk);
    const request = { url: new URL(incoming.url!, `http://${incoming.headers.host}`), headers: incoming.headers, body };
    requests.push(request);
    const { status = 200, headers = {}, body: sent = "" } = respond(request);
    response.writeHead(status, headers).end(sent);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
      await once(server, "close");
    },
  };
}
