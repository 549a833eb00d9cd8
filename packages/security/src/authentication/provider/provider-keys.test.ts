/** The provider is a function in place of `fetch`, on a fake clock (ID5, ID6). */
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { expect, onTestFinished, test, vi } from "vitest";
import { jwtValidator } from "./jwt-validator.ts";
import { type KeySettings, ProviderKeys } from "./provider-keys.ts";

const ISSUER = "http://provider.invalid/realm/";
const SETTINGS = { issuer: ISSUER, jwksUrl: `${ISSUER}keys`, refreshMs: 60_000 };
const KEY_SET = { keys: [{ kty: "EC" }] };

function setUp(settings: Partial<KeySettings> = {}) {
  vi.useFakeTimers({ now: 0 });
  const provider = { status: 200, body: JSON.stringify(KEY_SET), discovery: {}, loadsMs: [] as number[] };
  const respond = vi.fn<typeof fetch>(async (url) => {
    if ((url as URL).href === `${ISSUER}.well-known/openid-configuration`) return Response.json(provider.discovery);
    provider.loadsMs.push(Date.now());
    return new Response(provider.body, { status: provider.status });
  });
  const levels: string[] = [];
  const keys = new ProviderKeys({ ...SETTINGS, ...settings }, respond, (level) => void levels.push(level));
  onTestFinished(() => {
    keys.close();
    vi.useRealTimers();
  });
  return { provider, respond, levels, keys };
}

test("the keys stay in use during an outage, which is retried every 10 s and logged once", async () => {
  const { provider, respond, levels, keys } = setUp();
  await vi.advanceTimersByTimeAsync(1);
  provider.status = 302;
  await vi.advanceTimersByTimeAsync(70_000);
  expect([keys.current, levels]).toEqual([KEY_SET, ["warn"]]);
  provider.status = 200;
  await vi.advanceTimersByTimeAsync(70_000);
  keys.close();
  await vi.advanceTimersByTimeAsync(70_000);
  expect([provider.loadsMs, levels]).toEqual([
    [0, 60_000, 70_000, 80_000, 140_000],
    ["warn", "info"],
  ]);
  expect(respond.mock.calls[0]![1]).toMatchObject({
    redirect: "manual",
    headers: { accept: expect.stringContaining("json") as string },
  });
});

test.each([
  [1, [0, 1_000, 2_000]],
  [2 ** 40, [0]],
])("a refresh interval of %d ms causes no busy loop", async (refreshMs, loadsMs) => {
  const { provider } = setUp({ refreshMs });
  await vi.advanceTimersByTimeAsync(2_500);
  expect(provider.loadsMs).toEqual(loadsMs);
});

test("unknown keys cause at most one load in 5 s, and no refresh follows the close", async () => {
  const { provider, keys } = setUp();
  for (const pauseMs of [4_999, 1, 59_000]) {
    await Promise.all([keys.reload(), keys.reload()]);
    await vi.advanceTimersByTimeAsync(pauseMs);
  }
  // This reload finds a refresh in progress.
  vi.advanceTimersByTime(1_000);
  keys.close();
  await keys.reload();
  await vi.advanceTimersByTimeAsync(70_000);
  expect(provider.loadsMs).toEqual([0, 5_000, 65_000]);
});

test.each([
  ["{}", null],
  ['{"keys":[{"kty":"EC"},{}]}', null],
  [JSON.stringify(KEY_SET).padEnd(2 ** 20), KEY_SET],
  [JSON.stringify(KEY_SET).padEnd(2 ** 20 + 1), null],
])("only a key set of at most 1 MiB is accepted (%#)", async (body, current) => {
  const { provider, keys } = setUp();
  provider.body = body;
  await keys.reload();
  expect(keys.current).toEqual(current);
});

test.each([
  [ISSUER, "https://keys.invalid/", KEY_SET],
  [ISSUER, SETTINGS.jwksUrl, KEY_SET],
  [ISSUER, "http://keys.invalid/", null],
  [`${ISSUER}other`, SETTINGS.jwksUrl, null],
])("discovery needs the same issuer, and HTTPS or the issuer's origin: %s %s", async (issuer, uri, current) => {
  const { provider, keys } = setUp({ jwksUrl: null });
  provider.discovery = { issuer, jwks_uri: uri };
  await keys.reload();
  expect(keys.current).toEqual(current);
});

test("a token is retriable only without keys, and is checked against the keys that arrive later", async () => {
  const { provider, keys } = setUp();
  const { privateKey, publicKey } = await generateKeyPair("ES256");
  const claims = { usernameClaim: "sub", groupsClaim: "groups", allowedGroups: [], knownGroups: [] };
  const settings = { ...SETTINGS, audiences: ["kafka"], claims, clockSkewSeconds: 30 };
  const [strict, lenient] = [false, true].map((acceptsIdTokens) =>
    jwtValidator({ ...settings, acceptsIdTokens }, keys),
  );
  const check = async (fields: object = {}, validate = strict!) => {
    const token = new SignJWT({ iss: ISSUER, aud: "kafka", sub: "ann", iat: 1, exp: 2, ...fields });
    return validate(await token.setProtectedHeader({ alg: "ES256" }).sign(privateKey));
  };
  for (const [set, result] of [
    [{}, { ok: false, isRetriable: true }],
    [KEY_SET, { ok: false, isRetriable: false }],
    [{ keys: [await exportJWK(publicKey)] }, { ok: true, subject: "ann", issuedMs: 1_000, expiresMs: 2_000 }],
  ] as const) {
    provider.body = JSON.stringify(set);
    expect(await check()).toMatchObject(result);
    vi.advanceTimersByTime(5_000);
  }
  const invalid = [
    { iss: "x" },
    { aud: "x" },
    { exp: -15 },
    { exp: undefined },
    { iat: undefined },
    { typ: "Refresh" },
  ];
  for (const fields of invalid) expect((await check(fields, lenient)).ok, JSON.stringify(fields)).toBe(false);
  expect([(await check({ typ: "ID" })).ok, (await check({ typ: "ID" }, lenient)).ok]).toEqual([false, true]);
});
