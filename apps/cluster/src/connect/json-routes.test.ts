import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { serveJson } from "./json-routes.ts";

const server = createServer(
  serveJson(
    { "PUT /echo": ({ body }) => ({ status: 200, body }), "GET /odd": () => ({ status: 200, body: { odd } }) },
    () => {
      errors++;
    },
  ),
);
let errors = 0;
const odd = {
  get member(): never {
    throw new Error("nobody can read this");
  },
};
let url = "";

beforeAll(async () => {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => void server.close());

test("whole numbers of any length keep their digits, as offsets of sources need", async () => {
  const text = '{"offset":{"id":1234567890123456789}}\n';
  const reply = await fetch(`${url}/echo`, { method: "PUT", body: text });
  expect(await reply.text()).toBe(text);
});

test("a body that is too large is answered, and not cut off", async () => {
  const reply = await fetch(`${url}/echo`, { method: "PUT", body: " ".repeat(5 * 1024 * 1024) });
  expect([reply.status, await reply.json()]).toMatchObject([413, { error_code: 413 }]);
});

test("an answer that cannot be written ends its connection alone", async () => {
  await expect(fetch(`${url}/odd`)).rejects.toMatchObject({ cause: { code: "UND_ERR_SOCKET" } });
  expect(errors).toBe(1);
  expect((await fetch(`${url}/nothing`)).status).toBe(404);
});
