/** What a command's requests do behind a proxy. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { gzipSync } from "node:zlib";
import { ClusterApi } from "@vitrine/app-server/cluster-api";
import { afterAll, expect, test } from "vitest";
import { fetchFor } from "./credentials.ts";

const server = createServer((request, response) => {
  const { url, method, headers } = request;
  if (url === "/v1/moved") return void response.writeHead(308, { location: "/v1/echo" }).end();
  if (url === "/v1/stalled") return void response.write("a");
  response.setHeader("content-encoding", "gzip");
  if (url === "/v1/cut") return void response.write(gzipSync("text").subarray(0, 12), () => response.destroy());
  void request.toArray().then((body) => response.end(gzipSync(`${method} ${headers.authorization} ${body.join("")}`)));
});
await once(server.listen(0, "127.0.0.1"), "listening");
afterAll(() => server.close().closeAllConnections());
const location = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, token: "t" };
const api = new ClusterApi(location, await fetchFor(location));

test.each(["/echo", "/moved"])("a request to %s has its body and credentials, and may be compressed", async (path) => {
  expect(await api.text("DELETE", path, { json: "ë" })).toBe('DELETE Bearer t "ë"');
});

test("a response that is cut off or stalls is a failure", async () => {
  await expect(api.text("GET", "/cut")).rejects.toThrow("No response");
  await expect(api.text("GET", "/stalled", { timeoutMs: 20 })).rejects.toThrow("timed out after 20 ms");
});
