import type { IncomingMessage } from "node:http";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { challengeFor, cookieValue, credentialsIn, hideUrlToken, urlTokenOf } from "./credentials.ts";

const basic = (text: string | Buffer) => ({ authorization: `Basic ${Buffer.from(text).toString("base64")}` });
const upgrade = (offered: string) => ({ upgrade: "WebSocket", "sec-websocket-protocol": offered });

test("Basic credentials survive encoding, with colons in the password", async () => {
  const name = fc.string({ unit: "grapheme", minLength: 1 }).filter((user) => !user.includes(":"));
  await fc.assert(
    fc.property(name, fc.string({ unit: "grapheme" }), (user, rest) => {
      const password = `:${rest}`;
      expect(credentialsIn(basic(`${user}:${password}`))).toEqual({ kind: "basic", user, password });
    }),
  );
});

test.each([
  ["no colon", basic("alice")],
  ["no user", basic(":secret")],
  ["invalid UTF-8", basic(Buffer.from([0x61, 0x3a, 0xff]))],
  ["an empty header", { authorization: "" }],
  ["no token", { authorization: "Bearer" }],
  ["two tokens", { authorization: "Bearer a b" }],
  ["another scheme", { authorization: "Digest abc" }],
  ["two subprotocol tokens", upgrade("vitrine.bearer.a, vitrine.bearer.b")],
])("%s is malformed", (_name, headers) => expect(credentialsIn(headers)).toEqual({ kind: "malformed" }));

test("a subprotocol carries a token only in a WebSocket upgrade without an Authorization header", () => {
  const headers = upgrade("vitrine.v1 , vitrine.bearer.a.b");
  expect(credentialsIn(headers)).toEqual({ kind: "bearer", token: "a.b" });
  expect(credentialsIn({ ...headers, authorization: "bearer c" })).toEqual({ kind: "bearer", token: "c" });
  expect(credentialsIn({ ...headers, upgrade: undefined })).toBeNull();
  expect(credentialsIn(upgrade("vitrine.v1"))).toBeNull();
});

test("a cookie is found by its whole name", () => {
  expect(cookieValue("xa=1; a_2=2;a = 3 ; a=4; b", "a")).toBe("3");
  expect(cookieValue("b=a=1; a", "a")).toBeUndefined();
});

test("browsers get no Basic challenge", () => {
  expect(challengeFor({ accept: "*/*", "sec-fetch-mode": "cors" })).toMatch(/^Basic /);
  for (const headers of [{ "sec-fetch-site": "same-origin" }, { origin: "http://a" }, { accept: "text/html" }])
    expect(challengeFor(headers)).toMatch(/^Bearer /);
});

test.each([
  ["/?access_token=t", "/", "t"],
  ["/a?x=1&access_token=t&y=2&access_token=u", "/a?x=1&y=2", "t"],
  ["/a?my_access_token=t", "/a?my_access_token=t", undefined],
  ["/a&access_token=t", "/a&access_token=t", undefined],
])("the target %s is routed as %s, with the token %s (HS13)", (url, routed, token) => {
  const request = { url } as IncomingMessage;
  hideUrlToken(request);
  expect([request.url, urlTokenOf(request)]).toEqual([routed, token]);
});
