import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { INTERNAL_SERVER_NAME, NODE_PRINCIPAL } from "@vitrine/core";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeAuthorization, nodeFetch, principalOfNodeAuthorization } from "./node-requests.ts";
import { packScope, unpackScope } from "./packed-scope.ts";
import { signClaims, verifyClaims } from "./signed-claims.ts";

const SCOPE = [{ resourceType: "TOPIC", resourceName: "a", patternType: "PREFIXED", operation: "READ" }] as const;

test("an assertion carries its principal for five minutes, and only unchanged and with the same secret", () => {
  vi.setSystemTime(0);
  onTestFinished(() => void vi.useRealTimers());
  const principal = { type: "User", name: "ann", scope: SCOPE };
  const value = nodeAuthorization("secret", principal);
  vi.setSystemTime(299_999);
  expect(principalOfNodeAuthorization("secret", value)).toEqual(principal);
  expect(principalOfNodeAuthorization("other", value)).toBeNull();
  for (const changed of [value.replace("VitrineNode", "OtherScheme"), value.slice(0, -1), value.replace(".", "")])
    expect(principalOfNodeAuthorization("secret", changed)).toBeNull();
  vi.setSystemTime(300_000);
  expect(principalOfNodeAuthorization("secret", value)).toBeNull();
});

test("claims are valid only for their purpose, which other releases must name alike", () => {
  const signed = signClaims("secret", "node-assertion", { expiresMs: Number.MAX_SAFE_INTEGER });
  expect(principalOfNodeAuthorization("secret", `VitrineNode ${signed}`)).not.toBeNull();
  expect(verifyClaims("secret", "session", signed)).toBeNull();
});

test("a grant with an unknown code is dropped from a scope", () => {
  expect(unpackScope([[2, "b", 3, 99], ...packScope(SCOPE)])).toEqual(SCOPE);
});

test("a node's fetch verifies the node certificate, and acts as the node unless it names a caller", async () => {
  const authority = await createAuthority("test CA");
  const { key, certificate: cert } = await issueCertificate(authority, {
    commonName: "node",
    hosts: [INTERNAL_SERVER_NAME],
  });
  const server = createServer({ key, cert }, (request, response) => {
    request.pipe(response.writeHead(Number(request.url!.slice(1)), { caller: request.headers.authorization }));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const send = nodeFetch({ secret: "secret", ca: authority.certificate });
  const echoed = await send(`${url}/201`, { method: "POST", body: "hello", headers: { authorization: "ann" } });
  expect([echoed.status, echoed.headers.get("caller"), await echoed.text()]).toEqual([201, "ann", "hello"]);
  for (const status of [204, 205, 304]) {
    const { body, headers } = await send(`${url}/${status}`);
    expect([body, principalOfNodeAuthorization("secret", headers.get("caller")!)]).toEqual([null, NODE_PRINCIPAL]);
  }
  await expect(send(new Request(`${url}/200`, { signal: AbortSignal.abort() }))).rejects.toThrow("aborted");
});
