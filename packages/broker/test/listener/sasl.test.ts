import { saltPassword, scramKeys, type StoredPassword } from "@vitrine/security/authentication";
import { ApiKey, encodeRequest, newApiVersionsRequest, newApiVersionsResponse } from "@vitrine/protocol";
import { LoginLimiter, SASL_SERVER_MECHANISMS } from "@vitrine/security";
import * as fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { clientSecurity, type ListenerOptions, userAuthenticator } from "../../src/listener/index.ts";
import { VerificationQueue } from "../../src/listener/security/verification-queue.ts";
import { bearer, SaslPeer, scramFinal, scramFirst } from "./sasl-peer.ts";
import { clusterRequest, cluster, Inbox, Opened } from "./support.ts";

const PASSWORD = "correct horse";
const opened = new Opened();
afterEach(() => opened.close());

/** With one iteration, to keep the tests fast. */
function stored(password: string): Promise<StoredPassword[]> {
  return Promise.all(
    [1, 2].map(async (mechanism) => {
      const salted = await saltPassword(password, mechanism, undefined, 1);
      return { ...salted, ...scramKeys(mechanism, salted.saltedPassword) };
    }),
  );
}

async function start({
  sessionMaxMs = 0,
  failureDelayMs = 0,
  ...options
}: Partial<ListenerOptions> & { sessionMaxMs?: number; failureDelayMs?: number } = {}) {
  const users = new Map([["alice", await stored(PASSWORD)]]);
  const superUsers = new Set<string>();
  const limiter = new LoginLimiter();
  const handler = new Inbox();
  handler.auto = ({ request, reply }) =>
    reply(request.apiKey === ApiKey.ApiVersions ? newApiVersionsResponse() : cluster("c"));
  const sasl = userAuthenticator({
    mechanisms: new Map(SASL_SERVER_MECHANISMS.map((name) => [name, sessionMaxMs])),
    failureDelayMs,
    credentialsOf: (user) => users.get(user) ?? [],
    plainUsers: new Map([["bob", "from-jaas"]]),
    jwt: async (token) =>
      token === "bad"
        ? { ok: false, reason: "wrong signature" }
        : { ok: true, subject: "carol", expiresMs: Date.now() + (token === "stale" ? -5_000 : 600_000) },
    superUsers,
    limiter,
    clusterSecret: "secret",
  });
  const listener = await opened.listen({ handler, security: clientSecurity({ sasl }), ...options });
  return { limiter, listener, handler, users, superUsers, peer: () => new SaslPeer(listener.port) };
}

const isServed = async (peer: SaslPeer) => (await peer.request(ApiKey.DescribeCluster, 0, clusterRequest)) !== null;

test.each([
  ["PLAIN", "alice", PASSWORD],
  ["PLAIN", "bob", "from-jaas"],
  ["SCRAM-SHA-256", "alice", PASSWORD],
  ["SCRAM-SHA-512", "alice", PASSWORD],
])("SA40 %s authenticates %s, whose requests carry the principal and host", async (mechanism, name, password) => {
  const { listener, handler, peer } = await start();
  const client = peer();
  expect(await client.logIn(mechanism, name, password)).toMatchObject({ errorCode: 0, sessionLifetimeMs: 0 });
  expect(await isServed(client)).toBe(true);
  expect(handler.seen.map(({ from }) => from.principal)).toEqual([{ type: "User", name, host: "127.0.0.1" }]);
  expect(listener.clients()).toMatchObject([{ principal: `User:${name}`, clientId: "sasl-peer" }]);
});

test("SA8 a wrong password gets error 58 after the delay, and then the close (KAFKA-10798)", async () => {
  const { listener, peer } = await start({ failureDelayMs: 150 });
  const client = peer();
  await client.handshake("PLAIN");
  const startMs = performance.now();
  expect(await client.authenticate("\0alice\0hunter2")).toMatchObject({ errorCode: 58 });
  expect(performance.now() - startMs).toBeGreaterThan(140);
  await client.closed;
  await opened.expectLogged(/failed to authenticate: invalid username or password \(user alice\)/);
  expect(JSON.stringify([opened.logger, listener.clients()])).not.toContain("hunter2");
});

test("SA7 a request that is sent behind a wrong password is never served", async () => {
  const { handler, peer } = await start();
  const client = peer();
  await client.handshake("PLAIN");
  client.socket.cork();
  const response = client.authenticate("\0alice\0wrong");
  client.socket.write(
    encodeRequest({ apiKey: ApiKey.DescribeCluster, apiVersion: 0, correlationId: 2, clientId: "" }, clusterRequest),
  );
  client.socket.uncork();
  expect(await response).toMatchObject({ errorCode: 58 });
  await client.closed;
  expect(handler.seen).toEqual([]);
});

test("SA5 SA22 an unknown user gets a stable salt and the same error as a wrong password", async () => {
  const { peer } = await start();
  const attempt = async (user: string) => {
    const client = peer();
    await client.handshake("SCRAM-SHA-256");
    const { text } = (await client.authenticate(scramFirst(user)))!;
    return {
      salt: text.split(",")[1]!,
      error: await client.authenticate(scramFinal("SCRAM-SHA-256", user, "x", text)),
    };
  };
  const [known, unknown, again, other] = await Promise.all(["alice", "mallory", "mallory", "trent"].map(attempt));
  expect(unknown).toEqual(again);
  expect(unknown!.salt).not.toBe(other!.salt);
  expect([unknown!.salt.length, unknown!.error]).toEqual([known!.salt.length, known!.error]);
  expect(opened.logger.join()).not.toContain("mallory");
});

test("SA4 SA13 clients of bare tokens and of SaslAuthenticate v0 are disconnected at expiry (KAFKA-9241)", async () => {
  const { peer } = await start({ sessionMaxMs: 20 });
  const [bare, old] = [peer(), peer()];
  await bare.handshake("SCRAM-SHA-512", 0);
  const serverFirst = await bare.bare(scramFirst("alice"));
  expect(await bare.bare(scramFinal("SCRAM-SHA-512", "alice", PASSWORD, serverFirst!))).toMatch(/^v=/);
  await old.handshake("PLAIN");
  expect(await old.authenticate(`\0alice\0${PASSWORD}`, 0)).toMatchObject({ errorCode: 0 });
  for (const client of [bare, old]) while (await isServed(client));
  expect(opened.logger.filter((line) => line.includes("did not re-authenticate"))).toHaveLength(2);
});

test("SA10 SA11 an expired token's session ends at once (KAFKA-13848), and can be renewed", async () => {
  const { peer } = await start();
  const [cut, renewed] = [peer(), peer()];
  for (const client of [cut, renewed]) {
    await client.handshake("OAUTHBEARER");
    expect(await client.authenticate(bearer("stale"))).toMatchObject({ errorCode: 0, sessionLifetimeMs: 0 });
  }
  expect(await isServed(cut)).toBe(false);
  await renewed.handshake("OAUTHBEARER");
  expect((await renewed.authenticate(bearer("fresh")))?.sessionLifetimeMs).toBeGreaterThan(500_000);
  expect(await isServed(renewed)).toBe(true);
});

test("SA44 a token may name a super user or a user with a password, but not one who is both", async () => {
  const { users, superUsers, peer } = await start();
  const logIn = async (client = peer()) => {
    await client.handshake("OAUTHBEARER");
    return (await client.authenticate(bearer("t")))?.text;
  };
  superUsers.add("User:carol");
  const earlier = peer();
  expect(await logIn(earlier)).toBe("");
  users.set("carol", await stored(PASSWORD));
  expect(await logIn()).toBe('{"status":"invalid_token"}');
  await earlier.closed;
  superUsers.clear();
  expect(await logIn()).toBe("");
});

test("SA42 a hundred correct logins at once all succeed", async () => {
  const { peer } = await start();
  const withToken = async (client: SaslPeer) =>
    (await client.handshake("OAUTHBEARER")) && client.authenticate(bearer("t"));
  for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "OAUTHBEARER"]) {
    const logIn = () => (mechanism === "OAUTHBEARER" ? withToken(peer()) : peer().logIn(mechanism, "alice", PASSWORD));
    const responses = await Promise.all(Array.from({ length: 100 }, logIn));
    expect(new Set(responses.map((response) => response?.errorCode))).toEqual(new Set([0]));
  }
});

test("SA42 the queue is bounded, and skips cancelled work", async () => {
  const queue = new VerificationQueue();
  const release = Promise.withResolvers<string>();
  const results = Array.from({ length: 2_003 }, (_, index) =>
    queue.run(
      () => release.promise,
      () => index === 5,
    ),
  );
  expect(await results.at(-1)).toBeNull();
  release.resolve("done");
  expect((await Promise.all(results)).filter((result) => result === null)).toHaveLength(2);
});

test.each([
  ["PLAIN", false],
  ["SCRAM-SHA-256", false],
  ["SCRAM-SHA-256", true],
])("SA41 %s guesses are rejected unchecked, with error 58 (password changed: %s)", async (mechanism, isRotated) => {
  const { peer, limiter } = await start();
  if (isRotated) limiter.passwordChanged("alice", performance.now());
  const guesses = Array.from({ length: 40 }, async (_, guess) => {
    const response = await peer().logIn(mechanism, "alice", `guess${guess}`);
    expect(response?.errorMessage).toMatch(/too many failed logins; retry in \d s/);
    return response;
  });
  // Some other responses are held for up to 20 s (AC23).
  expect(await Promise.any(guesses)).toMatchObject({ errorCode: 58 });
});

test.each(["PLAIN", "SCRAM-SHA-256"])("AC22 AC24 an old %s password does not block the new one", async (mechanism) => {
  const { peer, users, limiter } = await start();
  users.set("alice", await stored("new"));
  limiter.passwordChanged("alice", performance.now());
  // All clients share one address. PLAIN recognizes a repeat, whereas each SCRAM proof counts towards that limit.
  const length = mechanism === "PLAIN" ? 40 : 10;
  const responses = await Promise.all(Array.from({ length }, () => peer().logIn(mechanism, "alice", PASSWORD)));
  expect(new Set(responses.map((response) => response?.errorCode))).toEqual(new Set([58]));
  expect(await peer().logIn(mechanism, "alice", "new")).toMatchObject({ errorCode: 0 });
});

test("SA43 a changed password or a deleted user closes that user's connections only", async () => {
  const { users, peer } = await start();
  users.set("dave", await stored("d")).set("erin", await stored("e"));
  const [changed, deleted, other] = [peer(), peer(), peer()];
  await Promise.all([
    changed.logIn("SCRAM-SHA-512", "alice", PASSWORD),
    deleted.logIn("PLAIN", "dave", "d"),
    other.logIn("PLAIN", "erin", "e"),
  ]);
  expect(await Promise.all([changed, deleted].map(isServed))).toEqual([true, true]);
  users.set("alice", await stored("new")).delete("dave");
  await Promise.all([changed.closed, deleted.closed]);
  expect(await isServed(other)).toBe(true);
});

test("SA1 a client without SASL, a large frame and silence are disconnected with the reason", async () => {
  const { peer } = await start();
  expect(await isServed(peer())).toBe(false);
  await opened.expectLogged(/sent DescribeCluster before SASL authentication \(PLAIN, .*uses SASL_PLAINTEXT/);
  peer().socket.write(Buffer.from("0008000100110001", "hex"));
  await opened.expectLogged(/exceeds the limit of 524288 before SASL authentication/);
  await (await start({ limits: { authTimeoutMs: 10 } })).peer().closed;
  await opened.expectLogged(/did not send SASL authentication .* in time/);
});

test("damaged frames before authentication reach neither the handler nor the log's memory", async () => {
  let allocations = 0;
  const allocate = (sizeBytes: number) => ((allocations += 1), new Uint8Array(sizeBytes));
  const { handler, peer } = await start({ allocate });
  const frame = (apiKey: number, apiVersion: number, body: object) =>
    encodeRequest({ apiKey, apiVersion, correlationId: 1, clientId: "fuzz" }, body);
  const exchange = (mechanism: string, message: string) => [
    frame(ApiKey.ApiVersions, 3, newApiVersionsRequest({ clientSoftwareName: "a", clientSoftwareVersion: "1" })),
    frame(ApiKey.SaslHandshake, 1, { mechanism }),
    frame(ApiKey.SaslAuthenticate, 2, { authBytes: Buffer.from(message) }),
    frame(ApiKey.DescribeCluster, 0, clusterRequest),
  ];
  const streams = [
    exchange("PLAIN", "\0alice\0"),
    exchange("SCRAM-SHA-256", scramFirst("alice")),
    exchange("OAUTHBEARER", "n,,\u0001auth=Bearer \u0001\u0001"),
  ];
  const changes = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), fc.nat(255))), {
    maxLength: 4,
  });
  await fc.assert(
    fc.property(fc.constantFrom(...streams), changes, async (frames, bytes) => {
      const stream = Buffer.concat(frames);
      for (const [at, value] of bytes) stream[at % stream.length] = value;
      const client = peer();
      client.socket.end(stream);
      await client.closed;
    }),
    { numRuns: 300 },
  );
  expect(handler.seen.filter(({ request }) => request.apiKey !== ApiKey.ApiVersions)).toEqual([]);
  expect([allocations, opened.logger.filter((line) => line.includes("internal error"))]).toEqual([0, []]);
  expect(await peer().logIn("PLAIN", "bob", "from-jaas")).toMatchObject({ errorCode: 0 });
});
