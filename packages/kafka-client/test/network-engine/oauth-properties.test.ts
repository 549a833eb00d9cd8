import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { createAuthority } from "@vitrine/security/certificates/issue";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readClientProperties, readSignInProperties } from "../../src/network-engine/client-properties.ts";
import { CachedTokens } from "../../src/network-engine/token-sources.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-oauth-"));
const OAUTH = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"];
const JAAS = "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

/** The token repeats the request's body. */
const endpoint = createServer((request, response) => {
  void text(request).then((body) => {
    const client = atob(request.headers.authorization!.slice("Basic ".length));
    const rejection = { error: "invalid_client", error_description: `unknown client ${client}` };
    if (client === "app:hunter2") response.end(JSON.stringify({ access_token: body, expires_in: 60 }));
    else response.writeHead(401).end(JSON.stringify(rejection));
  });
});
let urlLine = "";
beforeAll(async () => {
  await once(endpoint.listen(0, "127.0.0.1"), "listening");
  urlLine = `sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/token`;
});
afterAll(() => {
  endpoint.close();
  rmSync(dir, { recursive: true, force: true });
});

function bearerOf(lines: readonly string[]) {
  const read = readClientProperties([...OAUTH, ...lines].join("\n"));
  if (!read.ok) throw new Error(read.message);
  if (read.value.auth?.mechanism !== "OAUTHBEARER") throw new Error("not OAUTHBEARER");
  return read.value.auth;
}

describe("OAUTHBEARER settings", () => {
  test.each([
    ["JAAS options", [`${JAAS} clientId="app" clientSecret="hunter2" scope="a b" extension_pool="p1";`]],
    [
      "Kafka 4.1 settings, which override JAAS options",
      [
        `${JAAS} clientId="old" extension_pool="p1";`,
        "sasl.oauthbearer.client.credentials.client.id=app",
        "sasl.oauthbearer.client.credentials.client.secret=hunter2",
        "sasl.oauthbearer.scope=a b",
      ],
    ],
    [
      "librdkafka's settings",
      [
        "sasl.oauthbearer.method=oidc",
        "sasl.oauthbearer.client.id=app",
        "sasl.oauthbearer.client.secret=hunter2",
        "sasl.oauthbearer.scope=a b",
        "sasl.oauthbearer.extensions=pool=p1",
      ],
    ],
  ])("requests a token with %s", async (_what, lines) => {
    const { tokens, extensions } = bearerOf([urlLine, ...lines]);
    expect(await tokens.get()).toBe("grant_type=client_credentials&scope=a+b");
    expect(extensions).toEqual(new Map([["pool", "p1"]]));
  });

  test("a rejected client gets the error code, and not its secret", async () => {
    const { tokens } = bearerOf([urlLine, `${JAAS} clientId="app" clientSecret="wrong";`]);
    await expect(tokens.get()).rejects.toThrow(/token: status 401 \(invalid_client\); check the client ID, [a-z ]+$/);
  });

  test("a token file is read for each connection", async () => {
    const file = join(dir, "token");
    const { tokens } = bearerOf([`sasl.oauthbearer.token.endpoint.url=${pathToFileURL(file).href}`]);
    await expect(tokens.get()).rejects.toThrow(/token file cannot be read/);
    for (const token of ["first", "second"]) {
      writeFileSync(file, `${token}\n`);
      expect(await tokens.get()).toBe(token);
    }
  });

  test("incomplete settings are rejected with the fix", () => {
    expect(() => bearerOf([])).toThrow(/needs sasl.oauthbearer.token.endpoint.url/);
    expect(() => bearerOf([urlLine, `${JAAS} clientId="app";`])).toThrow(/clientSecret in sasl.jaas.config/);
    expect(() => bearerOf([urlLine, `${JAAS} clientId=a clientSecret=b extension_auth=c;`])).toThrow(/extension auth/);
  });
});

test("a token is shared, refreshed before it expires, and reused while the endpoint fails", async () => {
  const state = { nowMs: 0, requests: 0, isDown: false };
  const request = () => {
    state.requests += 1;
    const issued = { token: `t${state.requests}`, lifetimeMs: 100_000 };
    return state.isDown ? Promise.reject(new Error("down")) : Promise.resolve(issued);
  };
  const tokens = new CachedTokens(request, () => state.nowMs);
  const at = (nowMs: number) => {
    state.nowMs = nowMs;
    return tokens.get();
  };
  expect(await Promise.all([at(0), at(0)])).toEqual(["t1", "t1"]);
  expect(await at(79_999)).toBe("t1");
  expect(await at(80_000)).toBe("t2");
  state.isDown = true;
  expect([await at(170_000), await at(170_999), state.requests]).toEqual(["t2", "t2", 3]);
  await expect(at(180_000)).rejects.toThrow("down");
  state.isDown = false;
  tokens.discard(await at(181_000));
  expect(await at(182_000)).toBe("t6");
});

const [{ certificate: ca }, { certificate: cert, key }] = [
  await createAuthority("CA"),
  await createAuthority("client"),
];

describe("sign-in settings", () => {
  const TLS = [
    "security.protocol=SASL_SSL",
    "sasl.mechanism=PLAIN",
    `ssl.truststore.certificates=${ca}`,
    `ssl.keystore.certificate.chain=${cert}`,
    `ssl.keystore.key=${key}`,
  ]
    .map((line) => line.replaceAll("\n", " "))
    .join("\n");

  test("users get the truststore, and not the configured user's certificate", () => {
    expect(readSignInProperties(`${TLS}\nsasl.username=gateway\nsasl.password=p`)).toEqual({
      ok: true,
      value: {
        configured: {
          auth: { mechanism: "PLAIN", user: "gateway", secret: "p" },
          tls: { ca, cert, key },
        },
        passwordMechanism: "PLAIN",
        userTls: { ca },
      },
    });
  });

  test("credentials are optional, and SASL is not", () => {
    expect(readSignInProperties(TLS)).toMatchObject({ value: { configured: null } });
    expect(readSignInProperties("security.protocol=SSL")).toMatchObject({
      message: expect.stringMatching(/cannot identify the users/),
    });
  });
});
