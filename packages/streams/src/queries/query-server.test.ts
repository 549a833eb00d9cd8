import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { InvalidStateStoreError, type QueryServerConfig } from "../api/queries.ts";
import { QueryClient } from "./query-client.ts";
import { checkServerConfig, parseEndpoint, QUERY_PATH, type QueryRequest } from "./query-protocol.ts";
import { startQueryServer } from "./query-server.ts";

const SECRET = "a secret of the test";
const TIMEOUT_MS = 20_000;
const QUERY: QueryRequest = { processId: "p", store: "s", partition: 0, acceptsStale: false, query: { type: "count" } };
const PAGE = { rows: [["\0\xff", "\x80"] as const] };

async function start(config: QueryServerConfig) {
  const server = await startQueryServer({ host: "127.0.0.1", port: 0 }, config, ({ partition }) => {
    if (partition !== 0) throw new InvalidStateStoreError("not here", true);
    return PAGE;
  });
  onTestFinished(() => server.close());
  return parseEndpoint(server.endpoint)!;
}

test("a server with a secret serves only callers that have it", async () => {
  const address = await start({ applicationServerSecret: SECRET });
  const send = (config: QueryServerConfig, query = QUERY) => {
    const client = new QueryClient(config);
    onTestFinished(() => client.close());
    return client.send(address, query, TIMEOUT_MS);
  };
  expect(await send({ applicationServerSecret: SECRET })).toEqual(PAGE);
  await expect(send({ applicationServerSecret: SECRET }, { ...QUERY, partition: 1 })).rejects.toMatchObject({
    isRetriable: true,
  });
  for (const config of [{}, { applicationServerSecret: `${SECRET}!` }])
    await expect(send(config)).rejects.toMatchObject({
      isRetriable: false,
      message: expect.stringContaining("the secret is wrong") as unknown,
    });
});

test.each<[string, Record<string, string>, unknown, number]>([
  ["a valid query", {}, QUERY, 200],
  ["another host name", { host: "page.example:80" }, QUERY, 403],
  ["a browser's Origin", { origin: "http://localhost" }, QUERY, 403],
  ["a form's content type", { "content-type": "text/plain" }, QUERY, 415],
  ["no query", {}, null, 400],
  ["an invalid query", {}, { ...QUERY, query: { type: "range", from: 1 } }, 400],
])("a server without a secret responds to %s", async (_name, headers, body, status) => {
  const options = { ...(await start({})), method: "POST", path: QUERY_PATH, agent: false };
  const sent = request({ ...options, headers: { "content-type": "application/json", ...headers } });
  const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
  expect(response.resume().statusCode).toBe(status);
});

test("a port that is in use is a clear error", async () => {
  await expect(startQueryServer(await start({}), {}, () => PAGE)).rejects.toThrow(/cannot listen on .*EADDRINUSE/);
});

test.each<[QueryServerConfig, RegExp]>([
  [{ applicationServer: "localhost" }, /must be HOST:PORT/],
  [{ applicationServer: "streams.example:80" }, /set applicationServerSecret/],
  [{ applicationServer: "localhost:0", applicationServerListenHost: "0.0.0.0" }, /set applicationServerSecret/],
  [{ applicationServer: "0.0.0.0:80", applicationServerSecret: SECRET }, /set applicationServerListenHost/],
  [{ applicationServerSecret: "short" }, /at least 16 characters/],
  [{ applicationServer: "[::1]:0", applicationServerTls: {} }, /needs both cert and key/],
])("the settings %j are rejected", (config, message) => {
  expect(() => checkServerConfig(config)).toThrow(message);
});
