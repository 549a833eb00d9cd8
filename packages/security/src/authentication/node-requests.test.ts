import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { INTERNAL_SERVER_NAME, NODE_PRINCIPAL } from "@vitrine/core";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { expect, onTestFinished, test, vi } from "vitest";
import { correctAssertionTime, nodeAuthorization, nodeFetch, principalOfNodeAuthorization } from "./node-requests.ts";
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

test.each([-3, 240])("HF34: a host that is %d hours ahead exchanges assertions, for five minutes", (hours) => {
  const [rightMs, aheadMs] = [1e12, hours * 3_600_000];
  vi.useFakeTimers({ toFake: ["Date", "performance"] });
  onTestFinished(() => (correctAssertionTime(0), void vi.useRealTimers()));
  const on = <Result>(errorMs: number, knownErrorMs: number, action: () => Result, laterMs = 0) => {
    vi.setSystemTime(rightMs + errorMs);
    correctAssertionTime(knownErrorMs);
    vi.advanceTimersByTime(laterMs);
    return action();
  };
  const sign = () => nodeAuthorization("secret");
  const accepts = (value: string) => () => principalOfNodeAuthorization("secret", value) !== null;
  const [ofRight, ofWrong, ofService] = [on(0, 0, sign), on(aheadMs, aheadMs, sign), on(aheadMs, 0, sign)];
  expect([ofRight, ofService].map((value) => on(aheadMs, aheadMs, accepts(value)))).toEqual([true, true]);
  expect([0, aheadMs].map((errorMs) => on(errorMs, 0, accepts(ofWrong)))).toEqual([true, true]);
  // The correction extends no assertion beyond five minutes of the majority's time.
  const [value, errorMs] = hours > 0 ? [ofRight, aheadMs] : [ofWrong, 0];
  expect(on(errorMs, errorMs, accepts(value), 300_000)).toBe(false);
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
  let attempts = 0;
  const server = createServer({ key, cert }, (request, response) => {
    if (request.url === "/ahead") {
      attempts++;
      const nowMs = Date.now() + 3_600_000;
      const claims = verifyClaims("secret", "node-assertion", request.headers.authorization!.split(" ")[1]!, nowMs);
      return void request.pipe(response.writeHead(claims ? 200 : 401, { date: new Date(nowMs).toUTCString() }));
    }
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
  // HF34: a request is repeated once by a later clock, with its body, unless the caller has signed it.
  const repeated = await send(`${url}/ahead`, { method: "POST", body: "hello" });
  expect([repeated.status, await repeated.text(), attempts]).toEqual([200, "hello", 2]);
  const rejected = await send(`${url}/ahead`, { headers: { authorization: nodeAuthorization("secret") } });
  expect([rejected.status, attempts]).toEqual([401, 3]);
  await expect(send(new Request(`${url}/200`, { signal: AbortSignal.abort() }))).rejects.toThrow("aborted");
});
