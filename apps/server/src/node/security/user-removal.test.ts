/** Runs the controller, the authorizer and the HTTP and Kafka authenticators on one metadata image. */
import type { JwtResult } from "@vitrine/security/authentication";
import type { Broker } from "@vitrine/broker";
import { type Acl, aclCodes, type Grant, type Principal, randomBelow, seededRandom } from "@vitrine/core";
import { clientSecurity, userAuthenticator } from "@vitrine/broker/listener";
import { scramKey, userStateOf } from "@vitrine/metadata";
import { newAlterUserScramCredentialsRequest } from "@vitrine/protocol/types";
import { authorizerOfRules, LoginLimiter } from "@vitrine/security";
import { expect, test } from "vitest";
import { AccessControl } from "../../../../../packages/broker/src/authorization/access-control.ts";
import { loginOf } from "../../../../../packages/http-api/src/accounts/accounts.ts";
import {
  type AuthenticatedRequest,
  Authenticator,
} from "../../../../../packages/http-api/src/accounts/authenticator.ts";
import { newApiToken } from "../../../../../packages/http-api/src/accounts/tokens.ts";
import { imageFromSnapshot, snapshotRecords } from "../../../../../packages/metadata/src/image/snapshot.ts";
import { CLUSTER_ID, TestCluster } from "../../../../../packages/metadata/test/test-cluster.ts";
import { nodeAccounts } from "./node-accounts.ts";

const SEEDS = 24;
const STEPS = 10;
const USERS = ["root", "ann", "bob", "cy"];
const TOPICS = ["a", "ab", "b"];
const OPERATIONS = ["READ", "WRITE", "DESCRIBE"] as const;
const SCOPE: Grant[] = [{ operation: "READ", resourceType: "TOPIC", resourceName: "a", patternType: "PREFIXED" }];
const HOST = "127.0.0.1";
const KEY = new Uint8Array(32);
const expiresMs = Date.now() + 3_600_000;

interface Credential {
  readonly kind: string;
  readonly names: readonly string[];
  readonly tokenId?: string | undefined;
  /** The principal that the credential currently authenticates. */
  readonly principal: () => Principal | null | Promise<Principal | null>;
}

/** Unlike logins, these work again once their user is enabled. */
const PERSISTENT = new Set(["certificate", "SCRAM password", "queue"]);

const requestWith = (headers = {}) =>
  ({ method: "GET", headers, socket: { remoteAddress: HOST } }) as AuthenticatedRequest;
/** A token is its own claims here; `jwt-validator` has the tests of signatures. */
const jwt = async (token: string) => JSON.parse(token) as JwtResult;

function createNode(allowIfNoAcl: boolean) {
  const cluster = TestCluster.of(1);
  const properties = new Map([
    ["authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"],
    ["super.users", "User:root"],
    ["allow.everyone.if.no.acl.found", String(allowIfNoAcl)],
    ["vitrine.oidc.viewer.groups", "staff"],
  ]);
  const access = new AccessControl({ config: { properties } } as never, () => cluster.image);
  const broker = {
    access,
    hasCaughtUp: true,
    get image() {
      return cluster.image;
    },
  };
  const accounts = nodeAccounts(broker as Broker, null as never);
  const { stateOf } = accounts.users!;
  const http = new Authenticator({
    accounts,
    jwt,
    secret: "secret",
    limiter: new LoginLimiter(),
    logger() {},
    clusterId: "C",
    pathPrefix: "",
    isHttps: true,
  });
  // A new limiter for each attempt, so that it is never the cause of a rejection.
  const sasl = () =>
    userAuthenticator({
      mechanisms: new Map(),
      failureDelayMs: 0,
      plainUsers: new Map(),
      superUsers: new Set(["User:root"]),
      clusterSecret: "secret",
      credentialsOf: (user) => [cluster.image.scramCredentials.get(scramKey(user, 1)) ?? []].flat(),
      limiter: new LoginLimiter(),
      stateOf,
      jwt,
    });
  const alterPasswords = (fields: Parameters<typeof newAlterUserScramCredentialsRequest>[0], caller = "operator") =>
    cluster.run({
      type: "alterUserScramCredentials",
      request: newAlterUserScramCredentialsRequest(fields),
      scramKeys: () => ({ storedKey: KEY, serverKey: KEY }),
      audit: { by: { principal: `User:${caller}`, via: "http", address: null, software: null }, timeMs: 1 },
    });
  const setPassword = (name: string, caller?: string) =>
    alterPasswords({ upsertions: [{ name, mechanism: 1, iterations: 4_096, salt: KEY, saltedPassword: KEY }] }, caller);
  const change = (name: string, kind: "enable" | "disable" | "delete", timeMs = 1) =>
    cluster.run({ type: "alterUser", change: { name, kind, timeMs, allowIfNoAcl } });
  return { cluster, access, http, sasl, tls: clientSecurity({ stateOf }), alterPasswords, setPassword, change };
}

type Node = ReturnType<typeof createNode>;

/** Every kind of credential that the user can get now, and a stream or connection that each has opened. */
async function credentialsOf(node: Node, user: string, issuedMs: number, formerName?: string): Promise<Credential[]> {
  const { http, cluster } = node;
  const all: Credential[] = [];
  const sso = { groups: user === "cy" ? ["staff"] : [], ...(formerName !== undefined && { formerName }) };
  const namesOf = (isSso: boolean) => (isSso && formerName ? [user, formerName] : [user]);
  const token = JSON.stringify({ ok: true, subject: user, sso, issuedMs, expiresMs });
  const bearer = (text: string) => () => http.authenticateToken(text, requestWith());
  const addHttp = async (about: Omit<Credential, "principal">, authenticate: ReturnType<typeof bearer>) => {
    all.push({
      ...about,
      async principal() {
        const result = await authenticate();
        return "problem" in result ? null : result.principal;
      },
    });
    const open = await authenticate();
    if ("problem" in open) return;
    all.push({ ...about, kind: "stream", principal: () => (open.isValid() ? open.principal : null) });
    if (about.kind !== "page token")
      await addHttp({ ...about, kind: "page token" }, bearer(http.issuePageToken(loginOf(open)!, SCOPE, expiresMs)));
  };
  await addHttp({ kind: "JWT", names: namesOf(true) }, bearer(token));
  const fingerprint = http.accounts.fingerprintOf(user);
  for (const login of [http.providerLogin(user, sso), fingerprint === null ? null : { user, fingerprint }]) {
    if (login === null) continue;
    const names = namesOf(login.fingerprint === null);
    const cookie = http.signIn(requestWith(), login).cookie.split(";")[0];
    await addHttp({ kind: "session", names }, () => http.authenticate(requestWith({ cookie }), null));
    const fields = { owner: user, name: "ci", createdMs: issuedMs, expiresMs, scope: null };
    const { text, stored } = newApiToken({ ...fields, ...(login.fingerprint === null && { sso }) });
    cluster.run({ type: "alterApiToken", id: stored.id, token: stored });
    await addHttp({ kind: "API token", names, tokenId: stored.id }, bearer(text));
  }
  const plain = { type: "User", name: user };
  for (const claim of [
    { type: "token", token },
    { type: "proof", user, isCorrect: true, storedKey: KEY },
  ] as const) {
    const isSso = claim.type === "token";
    const [names, principal] = [namesOf(isSso), { ...plain, ...(isSso && { sso }) }];
    const logIn = () => node.sasl().verify(claim, { host: HOST, isClosed: () => false });
    const kind = isSso ? "OAUTHBEARER" : "SCRAM password";
    all.push({ kind, names, principal: async () => ((await logIn())?.type === "accepted" ? principal : null) });
    const open = await logIn();
    all.push({ kind: "SASL connection", names, principal: () => (open?.isCurrent?.() ? principal : null) });
  }
  const connect = () => node.tls.identify(HOST, user);
  const open = connect();
  const names = [user];
  return [
    ...all,
    { kind: "certificate", names, principal: () => ("principal" in connect() ? plain : null) },
    { kind: "TLS connection", names, principal: () => ("principal" in open && open.isCurrent?.() ? plain : null) },
    { kind: "queue", names, principal: () => plain },
  ];
}

/** What brokers allow, and what services allow with the rules that they are sent. */
async function abilitiesOf({ access: { authorizer } }: Node, credential: Credential): Promise<Set<string>> {
  const principal = await credential.principal();
  if (principal === null) return new Set();
  const abilities = new Set(credential.kind === "queue" ? [] : ["authenticate"]);
  for (const [index, one] of [authorizer, authorizerOfRules(principal, authorizer.rulesFor(principal))].entries())
    for (const operation of OPERATIONS) {
      if (one.allowsAny(principal, operation, "TOPIC")) abilities.add(`${index} ${operation} any`);
      if (one.allowsAll(principal, operation, "TOPIC")) abilities.add(`${index} ${operation} all`);
      for (const topic of TOPICS)
        if (one.allows(principal, operation, "TOPIC", topic)) abilities.add(`${index} ${operation} ${topic}`);
    }
  return abilities;
}

/** Returns the kinds of credentials that worked and then ended. */
async function runSeed(seed: number): Promise<string[]> {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  const node = createNode(seed % 2 === 0);
  const acls = Array.from({ length: pick([2, 5, 12]) }, (): Acl => ({
    principal: `User:${pick([...USERS, "*", "*"])}`,
    host: "*",
    resourceType: "TOPIC",
    resourceName: pick(TOPICS),
    patternType: pick(["LITERAL", "PREFIXED"]),
    operation: pick([...OPERATIONS, "ALL"]),
    permission: pick(["ALLOW", "DENY"]),
  }));
  const creations = acls
    .map(aclCodes)
    .map(({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType }));
  node.cluster.run({ type: "createAcls", request: { creations } });
  for (const user of USERS) if (pick([true, false])) node.setPassword(user);
  const credentials: Credential[] = [];
  for (const user of USERS) credentials.push(...(await credentialsOf(node, user, 0, pick([undefined, pick(USERS)]))));
  const survey = async () => {
    const abilities = new Map<Credential, Set<string>>();
    for (const credential of credentials) abilities.set(credential, await abilitiesOf(node, credential));
    return abilities;
  };
  const ended = new Set<Credential>();
  let before = await survey();
  for (let step = 1; step <= STEPS; step++) {
    const [user, action] = [pick(USERS), pick(["delete", "disable", "revoke", "enable"] as const)];
    const id = pick([...node.cluster.image.apiTokens.keys(), "unknown"]);
    if (action === "revoke") node.cluster.run({ type: "alterApiToken", id, token: null });
    else node.change(user, action, step);
    const fresh = action === "enable" ? await credentialsOf(node, user, step) : [];
    credentials.push(...fresh);
    const after = await survey();
    const violations = [...after].flatMap(([credential, abilities]) => {
      const { kind, names, tokenId } = credential;
      const had = before.get(credential) ?? abilities;
      const isTarget = action === "revoke" ? tokenId === id : names.includes(user);
      const found = (what: string) => [`${kind} of ${names.join("/")} ${what}`];
      if (ended.has(credential) && !PERSISTENT.has(kind) && abilities.size > 0) return found("works again");
      if (fresh.includes(credential) && kind === "session" && abilities.size === 0) return found("does not work");
      if (!isTarget) return abilities.symmetricDifference(had).size > 0 ? found("has changed") : [];
      if (action === "enable") return [];
      if (had.size > 0) ended.add(credential);
      return abilities.size > 0 ? found("still works") : [];
    });
    expect(violations, `seed ${seed}, step ${step}: ${action} ${user}`).toEqual([]);
    before = after;
  }
  return Array.from(ended, ({ kind }) => kind);
}

test("deleting or disabling a user, or revoking a token, never increases what a credential can do (US1 US2 US4)", async () => {
  const ended: string[] = [];
  for (let seed = 1; seed <= SEEDS; seed++) ended.push(...(await runSeed(seed)));
  const logins = ["JWT", "session", "API token", "page token", "stream", "OAUTHBEARER"];
  expect(new Set(ended)).toEqual(new Set([...PERSISTENT, ...logins, "SASL connection", "TLS connection"]));
}, 60_000);

test("US3 a password creates a deleted user again, unless the user sets it, and leaves a disabled one disabled", () => {
  const { cluster, change, setPassword } = createNode(false);
  for (const user of ["ann", "bob"]) change(user, "delete");
  change("cy", "disable");
  for (const user of ["ann", "bob", "cy"]) setPassword(user, "bob");
  const restored = imageFromSnapshot(CLUSTER_ID, snapshotRecords(cluster.image), cluster.image);
  expect(USERS.map((user) => userStateOf(restored, user)?.status)).toEqual([
    undefined,
    "enabled",
    "deleted",
    "disabled",
  ]);
});

test("deleting a password leaves the API tokens of SSO users", async () => {
  const node = createNode(false);
  await credentialsOf(node, "ann", 0);
  node.setPassword("bob");
  node.alterPasswords({ deletions: [{ name: "bob", mechanism: 1 }] });
  expect([...node.cluster.image.apiTokens.values()]).toMatchObject([{ owner: "ann" }]);
});
