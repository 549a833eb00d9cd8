import { once } from "node:events";
import { connect } from "node:tls";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { expect, onTestFinished, test } from "vitest";
import { createServer } from "./server.ts";

test("a server has the shared limits, lists its routes, and parses no body", async () => {
  const app = createServer({});
  app.route({ method: ["PUT", "POST"], url: "/a", config: { permission: "public" }, handler: () => "" });
  expect(app.routes).toMatchObject(
    ["PUT", "POST"].map((method) => ({ method, url: "/a", config: { permission: "public" } })),
  );
  expect(app.server).toMatchObject({
    headersTimeout: 10_000,
    maxHeaderSize: 16_384,
    keepAliveTimeout: 75_000,
    maxConnections: 10_000,
  });
  expect((await app.inject({ method: "PUT", url: "/a", body: {} })).statusCode).toBe(415);
});

test("nodes get the node certificate and others the public one, also after both are renewed", async () => {
  const authority = await createAuthority("CA");
  const hosts = ["localhost", INTERNAL_SERVER_NAME];
  const issue = async (commonName: string) => {
    const { key, certificate: cert } = await issueCertificate(authority, { commonName, hosts });
    return { key, cert };
  };
  const listeners = new Set<() => void>();
  const onChange = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const [tls, nodeTls] = [
    { options: await issue("public"), onChange },
    { options: await issue("node"), onChange },
  ];
  const app = createServer({ security: { tls, nodeTls } });
  const { port } = new URL(await app.listen({ host: "127.0.0.1", port: 0 }));
  onTestFinished(() => app.close());
  const nameFor = async (servername: string) => {
    const client = connect({ host: "127.0.0.1", port: Number(port), servername, ca: authority.certificate });
    await once(client, "secureConnect");
    const name = client.getPeerCertificate().subject.CN;
    client.destroy();
    return name;
  };
  expect(await Promise.all(hosts.map(nameFor))).toEqual(["public", "node"]);
  [tls.options, nodeTls.options] = [await issue("public 2"), await issue("node 2")];
  for (const listener of listeners) listener();
  expect(await Promise.all(hosts.map(nameFor))).toEqual(["public 2", "node 2"]);
  await app.close();
  expect(listeners.size).toBe(0);
});
