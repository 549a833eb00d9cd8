import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { OAuthBearerServer, parsePrincipalMapping, PLAIN_SERVER, SaslSession, ScramServer } from "./index.ts";
import type { SaslVerification, ScramPorts, ServerMechanism } from "./index.ts";

/** The exchange of RFC 7677, section 3. */
const RFC = {
  clientNonce: "rOprNGfwEbeRWgbNEkqO",
  serverNonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0",
  salt: "W22ZaJ0SNY7soEsUEjb6gQ==",
  proof: "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
  signature: "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
};
const NONCE = RFC.clientNonce + RFC.serverNonce;
const FIRST = `n,,n=user,r=${RFC.clientNonce}`;
const FINAL = `c=biws,r=${NONCE},p=${RFC.proof}`;
const BEARER = "n,,\u0001auth=Bearer a.b.c\u0001\u0001";

const hmac = (key: Uint8Array, text: string) => createHmac("sha256", key).update(text).digest();
const hash = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();
const salt = Buffer.from(RFC.salt, "base64");
const salted = pbkdf2Sync("pencil", salt, 4_096, 32, "sha256");
const secret = {
  salt,
  iterations: 4_096,
  storedKey: hash(hmac(salted, "Client Key")),
  serverKey: hmac(salted, "Server Key"),
};
const PORTS: ScramPorts = {
  secretOf: () => secret,
  nonce: () => RFC.serverNonce,
  hash,
  hmac,
  isEqual: (a, b) => Buffer.compare(a, b) === 0,
  toBase64: (data) => Buffer.from(data).toString("base64"),
  fromBase64: (text) => Buffer.from(text, "base64"),
};
const accepted = (user = "user", more = {}): SaslVerification => ({ type: "accepted", user, ...more });

function scramAfterFirst(): ServerMechanism {
  const server = new ScramServer(PORTS);
  server.receive(FIRST);
  return server;
}

describe("mechanisms", () => {
  test("SA20 PLAIN, with the examples of RFC 4616", () => {
    const claim = { type: "password", user: "tim", password: "tanstaaftanstaaf" };
    expect(PLAIN_SERVER.receive("\0tim\0tanstaaftanstaaf")).toEqual({ type: "verify", claim });
    expect(PLAIN_SERVER.receive("tim\0tim\0tanstaaftanstaaf")).toEqual({ type: "verify", claim });
    for (const message of ["Ursel\0Kurt\0xipj3plmq", "", "\0tim", "\0tim\0", "\0\0x", "\0tim\0x\0"])
      expect(PLAIN_SERVER.receive(message).type, message).toBe("failed");
  });

  test("SA21 SCRAM reproduces the exchange of RFC 7677", () => {
    const server = new ScramServer(PORTS);
    expect(server.receive(FIRST)).toEqual({ type: "challenge", message: `r=${NONCE},s=${RFC.salt},i=4096` });
    expect(server.receive(FINAL)).toMatchObject({ type: "verify", claim: { user: "user", isCorrect: true } });
    expect(server.verified(accepted())).toEqual({ type: "done", message: `v=${RFC.signature}` });
  });

  test("SA21 names are unescaped; other identities, channel binding and delegation tokens are rejected", () => {
    const users: string[] = [];
    const first = (message: string) =>
      new ScramServer({ ...PORTS, secretOf: (user) => (users.push(user), secret) }).receive(message).type;
    expect(first("n,a=a=2Cb=3D2C,n=a=2Cb=3D2C,r=x,other=1")).toBe("challenge");
    for (const message of ["n,,n=a=b,r=x", "n,a=b,n=a,r=x", "p=tls-unique,,n=a,r=x", "n,,n=a,r=x,tokenauth=true"])
      expect(first(message), message).toBe("failed");
    expect(users).toEqual(["a,b=2C"]);
  });

  test("SA23 SA24 a foreign nonce or header is rejected, the old librdkafka nonce is not (CVE-2024-56128)", () => {
    const final = (binding: string, nonce: string) => {
      const bare = `c=${binding},r=${nonce}`;
      const signature = hmac(secret.storedKey, `${FIRST.slice(3)},r=${NONCE},s=${RFC.salt},i=4096,${bare}`);
      const proof = hmac(salted, "Client Key").map((byte, index) => byte ^ signature[index]!);
      return scramAfterFirst().receive(`${bare},p=${PORTS.toBase64(proof)}`);
    };
    expect(final("biws", RFC.clientNonce + NONCE)).toMatchObject({ claim: { isCorrect: true } });
    for (const nonce of ["foo", `foo${NONCE}`, RFC.clientNonce]) expect(final("biws", nonce).type).toBe("failed");
    expect(final("eSws", NONCE).type).toBe("failed");
  });

  test("a wrong proof never yields the server's signature", () => {
    const server = scramAfterFirst();
    expect(server.receive(FINAL.replace("dHzb", "dHzc"))).toMatchObject({ claim: { isCorrect: false } });
    expect(server.verified(accepted()).type).toBe("failed");
  });

  test("SA25 OAUTHBEARER needs both final separators (KAFKA-7182), as in the example of RFC 7628", () => {
    const token = "vF9dft4qmTc2Nvb3RlckBhbHRhdmlzdGEuY29tCg==";
    const message = `n,a=user@example.com,\u0001host=server.example.com\u0001port=143\u0001auth=Bearer ${token}\u0001\u0001`;
    expect(new OAuthBearerServer().receive(message.slice(0, -1)).type).toBe("failed");
    const server = new OAuthBearerServer();
    expect(server.receive(message)).toEqual({ type: "verify", claim: { type: "token", token } });
    expect(server.verified(accepted("other")).type).toBe("failed");
    expect(server.verified(accepted("user@example.com")).type).toBe("done");
  });

  test("SA26 an invalid token gets a challenge, and no second attempt", () => {
    const server = new OAuthBearerServer();
    server.receive(BEARER);
    const challenge = server.verified({ type: "invalid", message: "invalid token" });
    expect(challenge).toEqual({ type: "challenge", message: '{"status":"invalid_token"}' });
    expect(server.receive(BEARER)).toMatchObject({ type: "failed", message: "invalid token" });
  });

  test.each([
    [`x${FIRST}`, "failed"],
    [`${FIRST},`, "failed"],
    ["n,,n=a\0,r=x", "failed"],
    [`${FIRST},tokenauth=true,other=1`, "failed"],
    [`${FIRST},tokenauth=truest,other=12`, "challenge"],
    [FIRST.padEnd(8_192, "x"), "challenge"],
    [FIRST.padEnd(8_193, "x"), "failed"],
  ])("a first SCRAM message follows the grammar, within 8,192 characters (%#)", (message, type) => {
    expect(new ScramServer(PORTS).receive(message).type).toBe(type);
  });

  test("a final SCRAM message allows no extra bytes, and its proof covers its extensions", () => {
    for (const message of [`x${FINAL}`, `${FINAL},`]) expect(scramAfterFirst().receive(message).type).toBe("failed");
    for (const message of [FINAL.replace(",p=", ",other=12,p="), FINAL.replace(/=$/, "A")])
      expect(scramAfterFirst().receive(message)).toMatchObject({ claim: { type: "proof", isCorrect: false } });
  });

  // A bar stands for the separator.
  test.each([
    [`n,,|${"key=value|".repeat(63)}auth=bearer  t||`, "verify"],
    [`n,,|auth=Bearer t|${"key=value|".repeat(64)}|`, "failed"],
    ...["xn,,", "n,,x", "n,,|auth=Bearer u", "n,,|1a=b", "n,,|a=b\0"].map((head) => [
      `${head}|auth=Bearer t||`,
      "failed",
    ]),
    ...["a=b", "auth=Bearer t u", "auth=auth=Bearer t"].map((pair) => [`n,,|${pair}||`, "failed"]),
  ])("an OAUTHBEARER message has one token among at most 64 valid pairs (SA25, %#)", (message, type) => {
    expect(new OAuthBearerServer().receive(message.replaceAll("|", "\u0001")).type).toBe(type);
  });

  test.each<[string, SaslVerification, object]>([
    ["", accepted(), { type: "done" }],
    ["a=old", accepted("user", { sso: { groups: [], formerName: "old" } }), { type: "done" }],
    ["a=us=er", accepted("us=er"), { type: "failed" }],
    ["a=user", { type: "limited", message: "wait" }, { type: "failed", message: "wait" }],
  ])("the authorization id %j must be a valid name of the token's user", (id, verification, step) => {
    const server = new OAuthBearerServer();
    server.receive(BEARER.replace(",,", `,${id},`));
    expect(server.verified(verification)).toMatchObject(step);
  });

  test("no mutation of a message throws, succeeds without verification, or is a correct proof", async () => {
    const insert = fc.string({ unit: fc.constantFrom(...",=\0\u0001 anrp2C\n\ud800".split("")), maxLength: 6 });
    const targets: [string, () => ServerMechanism][] = [
      ["\0user\0pencil", () => PLAIN_SERVER],
      [FIRST, () => new ScramServer(PORTS)],
      [FINAL, scramAfterFirst],
      [BEARER, () => new OAuthBearerServer()],
    ];
    const mutation = fc.tuple(
      fc.constantFrom(...targets),
      fc.nat(),
      fc.nat(5),
      insert,
      fc.constantFrom(1, 1, 1, 50_000),
    );
    await fc.assert(
      fc.property(mutation, ([[valid, start], position, removed, text, repeats]) => {
        const at = position % valid.length;
        const message = valid.slice(0, at) + text.repeat(repeats) + valid.slice(at + removed);
        const step = start().receive(message);
        expect(step.type).not.toBe("done");
        if (step.type === "challenge" || step.type === "failed") expect(step.message.length).toBeLessThan(9_000);
        else if (step.type === "verify" && step.claim.type === "proof" && step.claim.isCorrect)
          expect(message.startsWith(FINAL.slice(0, -2))).toBe(true);
      }),
      { numRuns: 1_000 },
    );
  });
});

describe("the session", () => {
  const newSession = (sessionMaxMs = 0) =>
    new SaslSession(new Map(["PLAIN", "OTHER"].map((name) => [name, { start: () => PLAIN_SERVER, sessionMaxMs }])));
  const logIn = (session: SaslSession, nowMs: number, verification = accepted(), isBare = false) => {
    expect(session.route("handshake", nowMs)).toBe("exchange");
    expect(session.handshake("PLAIN", isBare, nowMs)).toBeNull();
    expect(session.expectsBareToken).toBe(isBare);
    expect(session.receive("\0user\0pencil").type).toBe("verify");
    expect(session.isBlocked).toBe(true);
    return session.verified(verification, nowMs);
  };

  test("which requests are allowed when (SA1 SA3 SA6 SA7)", () => {
    const session = newSession();
    const routes = () => (["other", "authenticate", "api-versions"] as const).map((kind) => session.route(kind, 0));
    expect(routes()).toEqual(["unauthenticated", "unauthenticated", "serve"]);
    expect(session.route("api-versions", 0)).toBe("unauthenticated");
    session.handshake("PLAIN", false, 0);
    expect([...routes(), session.route("handshake", 0)]).toEqual([
      "interrupted",
      "exchange",
      "interrupted",
      "interrupted",
    ]);
    session.receive("\0user\0pencil");
    expect(session.route("other", 0)).toBe("unauthenticated");
    expect(session.verified(accepted(), 0)).toEqual({
      type: "authenticated",
      user: "user",
      message: "",
      lifetimeMs: 0,
    });
    expect([...routes(), session.route("handshake", 9e9)]).toEqual(["serve", "superfluous", "serve", "superfluous"]);
  });

  test("a session is authenticated only between exchanges, and until a failure", () => {
    for (const mechanism of ["PLAIN", "GSSAPI"]) {
      const session = newSession(5_000);
      expect([session.isAuthenticated, session.expectsBareToken]).toEqual([false, false]);
      logIn(session, 0);
      expect([session.isAuthenticated, session.route("handshake", 0)]).toEqual([true, "exchange"]);
      session.handshake(mechanism, false, 0);
      expect(session.isAuthenticated).toBe(false);
      expect(() => session.handshake("PLAIN", false, 0)).toThrow("SASL");
      expect(() => session.verified(accepted(), 0)).toThrow("SASL");
    }
  });

  test("ApiVersions may be repeated after UNSUPPORTED_VERSION", () => {
    const session = newSession();
    session.route("api-versions", 0);
    session.forgetApiVersions();
    expect(session.route("api-versions", 0)).toBe("serve");
  });

  test("a challenge does not block the connection, and the mechanism can reject a verified claim", () => {
    const session = new SaslSession(new Map([["SCRAM", { start: () => new ScramServer(PORTS), sessionMaxMs: 0 }]]));
    expect(() => session.receive(FIRST)).toThrow("SASL");
    session.handshake("SCRAM", false, 0);
    expect([session.receive(FIRST).type, session.isBlocked]).toEqual(["challenge", false]);
    session.receive(FINAL.replace("dHzb", "dHzc"));
    expect(() => session.receive(FINAL)).toThrow("SASL");
    expect(session.verified(accepted(), 0).type).toBe("failed");
  });

  test("failures are final (SA2 SA5 SA9)", () => {
    expect(newSession().handshake("GSSAPI", false, 0)?.error).toBe("UNSUPPORTED_SASL_MECHANISM");
    for (const verification of [accepted("ANONYMOUS"), { type: "invalid", message: "no" } as const]) {
      const session = newSession();
      expect(logIn(session, 0, verification)).toMatchObject({ error: "SASL_AUTHENTICATION_FAILED" });
      expect([session.route("other", 0), session.route("handshake", 0)]).toEqual([
        "unauthenticated",
        "unauthenticated",
      ]);
    }
  });

  test("SA4 SA13 a session ends for clients that use bare tokens too (KAFKA-9241)", () => {
    const session = newSession(5_000);
    logIn(session, 100, accepted(), true);
    expect([session.route("other", 5_099), session.route("other", 5_100)]).toEqual(["serve", "expired"]);
  });

  test.each([
    [0, 3_000, 3_000],
    [2_000, 3_000, 2_000],
    [4_000, 3_000, 3_000],
    [0, -10, 0],
  ])("SA10 limit %i and token %i last %i, never indefinitely (KAFKA-13848)", (sessionMaxMs, validForMs, lifetimeMs) => {
    const session = newSession(sessionMaxMs);
    expect(logIn(session, 0, accepted("user", { validForMs }))).toMatchObject({ type: "authenticated", lifetimeMs });
    expect(session.route("other", lifetimeMs)).toBe("expired");
  });

  test("SA11 SA12 re-authentication renews the session of the same user and mechanism", () => {
    const session = newSession(5_000);
    logIn(session, 0);
    expect(logIn(session, 6_000).type).toBe("authenticated");
    expect([session.route("handshake", 6_999), session.route("other", 10_999)]).toEqual(["superfluous", "serve"]);
    expect(logIn(session, 7_000, accepted("other")).type).toBe("failed");
    expect(session.route("other", 7_000)).toBe("unauthenticated");

    const switching = newSession(5_000);
    logIn(switching, 0);
    switching.handshake("OTHER", false, 0);
    expect(switching.receive("\0user\0pencil").type).toBe("failed");
  });
});

describe("principal mapping", () => {
  test.each([
    ["", "CN=a,O=b", "CN=a,O=b"],
    ["RULE:^CN=(.*?),OU=x$/$1/, RULE:^CN=(.*?),O=(.*)$/$1@$2/U,DEFAULT", "CN=a,O=b", "A@B"],
    [" ", "CN=a", "CN=a"],
    ["RULE:cn=a/x/ , DEFAULT , RULE:.*/y/", "CN=a", "CN=a"],
    ["RULE:CN=(?<name>\\w+)(?<rest>,.*)?/${name}${rest}$2/", "CN=Ann", "Ann"],
    [`RULE:${"(.)".repeat(11)}/$11/`, "CN=abcdefgh", "h"],
    ["RULE:a.*?/x/", "abacd", "xbxcd"],
    ["RULE:CN=a/x/", "CN=a,O=b", null],
    [String.raw`RULE:(?i)cn=(a)\/b/$10\$1$2/L`, "CN=A/b", "a0$1$2"],
  ])("SA30 SA31 %j maps %j to %j", (rules, name, user) => {
    const parsed = parsePrincipalMapping(rules);
    expect(parsed.ok && parsed.mapping(name)).toBe(user);
  });

  test.each([
    "RULE:a",
    "RULE:a/b/X",
    "OTHER",
    "RULE:(/x/",
    "RULE:a/$/",
    String.raw`RULE:\p{Alpha}/x/`,
    "RULE:[a&&b]/x/",
    "RULE:[]a]/x/",
    "RULE:[^]a]/x/",
    "RULE:(a)/$1$/",
  ])("SA32 %j is rejected", (rules) => expect(parsePrincipalMapping(rules).ok).toBe(false));
});
