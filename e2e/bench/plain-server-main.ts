/** Process of `startPlainServer`; prints its port. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

const RESPONSE = `${JSON.stringify({ topic: "bench", offsets: [{ partition: 0, first_offset: 1_000_000, last_offset: 1_000_000, timestamp: 1_000_000_000_000 }] })}\n`;

const server = createServer((request, response) => {
  request.resume().on("end", () => {
    response.writeHead(201, { "content-type": "application/json", "content-length": RESPONSE.length }).end(RESPONSE);
  });
});
server.listen(0, "127.0.0.1", () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`));
