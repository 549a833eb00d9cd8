import { describe, expect, test } from "vitest";
import { saslClient } from "../src/sasl-client.ts";

const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString());
const bytes = (message: string) => Buffer.from(message);

describe("SCRAM", () => {
  /** The example exchange of RFC 7677. */
  const NONCE = "rOprNGfwEbeRWgbNEkqO";
  const SERVER_FIRST = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
  const begin = async () => {
    const client = saslClient({ mechanism: "SCRAM-SHA-256", user: "user", secret: "pencil" }, NONCE);
    expect(text(await client.begin())).toBe(`n,,n=user,r=${NONCE}`);
    return client;
  };

  test("reproduces the exchange of RFC 7677 and verifies the server", async () => {
    const client = await begin();
    expect(text(await client.next(bytes(SERVER_FIRST)))).toBe(
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
    );
    expect(await client.next(bytes("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))).toBeNull();
  });

  test.each([
    ["another signature", "v=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", /signature is invalid/],
    ["none", "x", /signature is invalid/],
    ["an error", "e=invalid-proof", /invalid-proof/],
  ])("rejects a server with %s", async (_what, last, reason) => {
    const client = await begin();
    await client.next(bytes(SERVER_FIRST));
    await expect(client.next(bytes(last))).rejects.toThrow(reason);
  });

  test.each([
    ["without our nonce", "r=other,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", /nonce/],
    ["without a server nonce", `r=${NONCE},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`, /nonce/],
    ["with too many iterations", `r=${NONCE}x,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=2000000000`, /iteration count/],
  ])("rejects a server-first message %s", async (_what, first, reason) => {
    await expect((await begin()).next(bytes(first))).rejects.toThrow(reason);
  });

  test("escapes a comma in a user name", async () => {
    const client = saslClient({ mechanism: "SCRAM-SHA-512", user: "a,b=c", secret: "x" }, "n");
    expect(text(await client.begin())).toBe("n,,n=a=2Cb=3Dc,r=n");
  });

  test("connections share a salted password only while the salt stays the same", async () => {
    const credentials = { mechanism: "SCRAM-SHA-256", user: "user", secret: "pencil" } as const;
    const proof = async (of: typeof credentials, first: string) => text(await saslClient(of, NONCE).next(bytes(first)));
    const resalted = SERVER_FIRST.replace("s=W", "s=X");
    expect(await proof(credentials, SERVER_FIRST)).toBe(await proof(credentials, SERVER_FIRST));
    expect(await proof(credentials, resalted)).toBe(await proof({ ...credentials }, resalted));
  });
});

describe("OAUTHBEARER", () => {
  const clientOf = (token: string, discard = (_token: string) => {}) =>
    saslClient({
      mechanism: "OAUTHBEARER",
      tokens: { get: () => Promise.resolve(token), discard },
      extensions: new Map([["pool", "p1"]]),
    });

  test("sends the token and the extensions as in RFC 7628", async () => {
    const client = clientOf("a.b.c");
    expect(text(await client.begin())).toBe("n,,\u0001auth=Bearer a.b.c\u0001pool=p1\u0001\u0001");
    expect(await client.next(bytes(""))).toBeNull();
  });

  test("a challenge is a rejection, and discards the token", async () => {
    const discarded: string[] = [];
    const client = clientOf("a.b.c", (token) => void discarded.push(token));
    await client.begin();
    await expect(client.next(bytes('{"status":"invalid_token"}'))).rejects.toThrow(/rejected the token.*invalid_token/);
    expect(discarded).toEqual(["a.b.c"]);
  });

  test("a token with a field separator is not sent", async () => {
    await expect(clientOf("a\u0001pool=p2").begin()).rejects.toThrow(/characters that a bearer token cannot have/);
  });
});
