import { expect, test } from "vitest";
import { withoutPrefix } from "../src/http/path-prefix.ts";
import { serve, TOKEN } from "./harness.ts";

test.each([
  ["/kafka/topics?a=/kafka/", "/topics?a=/kafka/"],
  ["/kafka", "/"],
  ["/kafka?ticket=1", "/?ticket=1"],
  ["/kafka/", "/"],
  ["/topics", "/topics"],
  ["/kafkaesque", "/kafkaesque"],
])("%s is served as %s", (url, served) => expect(withoutPrefix(url, "/kafka")).toBe(served));

test.each(["", "/ops/kafka"])("all URLs in responses have the prefix, for a request to %j/topics", async (at) => {
  const h = await serve({ pathPrefix: "/ops/kafka" });
  for (const topic of ["a", "b"]) h.engine.create(topic);
  const written = await h.send("POST", `${at}/topics/a/values`, "x");
  expect(written.headers["location"]).toMatch(/^\/ops\/kafka\/(?:v1\/)?topics\/a\//);
  expect((await h.send("GET", String(written.headers["location"]))).status).toBe(200);
  expect((await h.send("GET", `${at}/topics?limit=1`)).headers["link"]).toMatch(/^<\/ops\/kafka\/topics\?cursor=/);
  expect((await h.send("GET", `${at}/v1`)).json).toMatchObject({ links: { websocket: "/ops/kafka/v1/ws" } });
  expect((await h.send("GET", `${at}/openapi.json`)).json).toMatchObject({ servers: [{ url: "/ops/kafka" }] });
  expect((await h.send("GET", `${at}/docs/api`)).text).toContain('<a href="/ops/kafka/openapi.json">');
  const { json } = await h.send("POST", `${at}/v1/tickets`, undefined, { authorization: `Bearer ${TOKEN}` });
  expect((await h.send("GET", `${at}/?ticket=${String(json["ticket"])}`)).headers).toMatchObject({
    location: "/ops/kafka/",
    "set-cookie": expect.stringContaining("; Path=/ops/kafka; ") as string,
  });
});

test("a prefix that conflicts with an API path is rejected", async () => {
  await expect(serve({ pathPrefix: "/topics" })).rejects.toThrow("conflicts with an API path");
});
