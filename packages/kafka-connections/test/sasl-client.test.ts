import { describe, expect, test } from "vitest";
import { saslClient } from "../src/sasl-client.ts";

const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString());
const bytes = (message: string) => Buffer.from(message);

describe("SCRAM", () => {
  /** The conversation of RFC 7677. */
  const NONCE = "rOprNGfwEbeRWgbNEkqO";
  const SERVER_FIRST = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
  const begin = () => {
    const client = saslClient({ mechanism: "SCRAM-SHA-256", user: "user", secret: "pencil" }, NONCE);
    expect(text(client.begin())).toBe(`n,,n=user,r=${NONCE}`);
    return client;
  };

  test("says what RFC 7677 says, and believes its server", () => {
    const client = begin();
    expect(text(client.next(bytes(SERVER_FIRST)))).toBe(
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
    );
    expect(client.next(bytes("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="))).toBeNull();
  });

  test.each([
    ["another signature", "v=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", /signature is invalid/],
    ["none", "x", /signature is invalid/],
    ["a refusal", "e=invalid-proof", /invalid-proof/],
  ])("does not believe a server with %s", (_what, last, reason) => {
    const client = begin();
    client.next(bytes(SERVER_FIRST));
    expect(() => client.next(bytes(last))).toThrow(reason);
  });

  test.each([
    ["without our nonce", "r=other,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", /nonce/],
    ["with nothing added to it", `r=${NONCE},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`, /nonce/],
    ["with work without end", `r=${NONCE}x,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=2000000000`, /iteration count/],
  ])("refuses a first answer %s", (_what, first, reason) => {
    expect(() => begin().next(bytes(first))).toThrow(reason);
  });

  test("a comma in a name does not end it", () => {
    const client = saslClient({ mechanism: "SCRAM-SHA-512", user: "a,b=c", secret: "x" }, "n");
    expect(text(client.begin())).toBe("n,,n=a=2Cb=3Dc,r=n");
  });
});
