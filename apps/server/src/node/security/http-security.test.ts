import { expect, test } from "vitest";
import { type HttpSecurityParts, openHttpSecurity } from "./http-security.ts";
import { openNodeSecurity } from "./node-security.ts";

const ENABLE = "vitrine.http.authentication.enable";

function open(host: string, settings: Record<string, string>, secret = "a sufficiently long secret", port = "broker") {
  const properties = new Map(Object.entries(settings));
  const nodeSecurity = openNodeSecurity(properties, () => {});
  const broker = { access: { isEnabled: false } };
  return openHttpSecurity({
    port,
    properties,
    nodeSecurity,
    broker,
    host,
    secret,
    ticket: null,
  } as unknown as HttpSecurityParts);
}

test("a port without security settings has no security", async () => {
  expect(await open("0.0.0.0", {})).toBeUndefined();
});

test("authentication without TLS is allowed only on loopback", async () => {
  expect((await open("127.0.0.1", { [ENABLE]: "true" }))?.authenticator).toBeDefined();
  for (const host of ["", "0.0.0.0", "::", "10.0.0.1"])
    await expect(open(host, { [ENABLE]: "true" })).rejects.toThrow("would send passwords unencrypted");
});

test("a short cluster secret is rejected only on a secured port", async () => {
  expect(await open("127.0.0.1", {}, "secret")).toBeUndefined();
  await expect(open("127.0.0.1", { [ENABLE]: "true" }, "secret")).rejects.toThrow("at least 16 characters");
});

test("a misspelled value does not leave the port open", async () => {
  await expect(open("127.0.0.1", { [ENABLE]: "yes" })).rejects.toThrow("must be true or false, not yes");
});

test.each([
  [{ listeners: "SASL_PLAINTEXT://:1,HTTP://:2" }, true],
  [{ listeners: "A://:1,B://:2", "listener.security.protocol.map": "A:PLAINTEXT,B:SASL_SSL" }, true],
  [{ listeners: "SSL://:1", "listener.name.ssl.ssl.client.auth": "required" }, true],
  [{ listeners: "SSL://:1", "ssl.client.auth": "requested" }, false],
  [{ listeners: "PLAINTEXT://:1" }, false],
])("with %j, a broker's port rejects callers without credentials: %s", async (settings, isRejected) => {
  const request = { socket: { remoteAddress: "127.0.0.1" }, raw: { url: "/" }, headers: {} };
  const result = await (await open("127.0.0.1", settings))?.authenticate(request as never);
  expect(result !== undefined && "problem" in result && result.problem.status).toBe(isRejected && 401);
  // The gateway must get in.
  expect((await open("127.0.0.1", settings, undefined, "gateway"))?.nodeCalls).toBeDefined();
});
