import { CLOSE, httpProblem } from "@vitrine/api";
import { type Authentication, type Identity, UNSECURED } from "@vitrine/http-server";
import { UNRESTRICTED } from "@vitrine/security";
import { expect, test } from "vitest";
import { groupBroker } from "../../../test/group-broker.ts";
import { memorySession, sessionServer, typesOf } from "../../../test/session-client.ts";
import { advance, finish, settle } from "../../../test/stopped-clock.ts";
import { TOPIC } from "../../../test/transactional-engine.ts";
import { keyIdsOf } from "../../access/key-limit.ts";
import { MemberSessions } from "../../groups/member-sessions.ts";
import type { SessionHost } from "./session.ts";

const auth = (token = "token") => ({ t: "auth", token });
const problemWith = (status: number) => ({ problem: httpProblem("invalid-token", "no", { status }) });

/** A user whose access the test changes through `state`. */
function user(expiresInMs = 60_000) {
  const state = { isRevoked: false, denied: [] as readonly string[] };
  const expiresMs = Date.now() + expiresInMs;
  const permissions: Identity["permissions"] = {
    ...UNRESTRICTED,
    authorize: (...args) => ({ ...UNRESTRICTED.authorize(...args), isAllowed: !state.denied.includes(args[2]) }),
    get version() {
      return state.denied;
    },
  };
  const identity: Identity = {
    ...UNSECURED,
    permissions,
    expiresMs,
    isValid: () => !state.isRevoked && Date.now() < expiresMs,
  };
  return { state, identity };
}

test("a renewed token replaces the expiry, but does not lift the limit to records", async () => {
  const { open } = memorySession();
  const identity: Identity = { ...user(1_500).identity, isRecordsOnly: true };
  const client = open({ identity, authenticateToken: () => user(3_000).identity });
  const frames = await client.send({ t: "hello" }, auth());
  expect(frames).toMatchObject([{ expires_in_ms: 1_500 }, { t: "authed", expires_in_ms: 3_000 }]);
  await advance(2_999);
  expect([client.closeCodes, client.session.identity.isRecordsOnly]).toEqual([[], true]);
  await advance(1);
  expect([client.take(), client.closeCodes]).toMatchObject([[{ problem: { status: 401 } }], [CLOSE.unauthenticated]]);
});

test.each<[string, () => Authentication | Promise<Authentication>, number]>([
  ["is invalid", () => problemWith(401), CLOSE.unauthenticated],
  ["cannot be checked", () => Promise.reject(new Error("a bug")), CLOSE.identityChange],
  ["has another user", () => ({ ...UNSECURED, principal: { type: "User", name: "bo" } }), CLOSE.identityChange],
  ["has other keys", () => ({ ...UNSECURED, recordLimit: { grants: [] } }), CLOSE.identityChange],
])("a token that %s closes the connection", async (_name, authenticateToken, code) => {
  const client = memorySession().connect({ authenticateToken });
  expect(typesOf(await client.send(auth()))).not.toContain("authed");
  expect(client.closeCodes).toEqual([code]);
});

test("of the tokens that arrive during a check, only the last is checked, and none after the end", async () => {
  const { connect, host } = memorySession();
  const checked: string[] = [];
  const { identity, state } = user();
  const client = connect({ authenticateToken: (token) => (checked.push(token) > 2 ? problemWith(401) : identity) });
  expect(typesOf(await client.send(auth("a"), auth("b"), auth("c")))).toEqual(["authed", "authed"]);
  expect(client.session.identity).toBe(identity);
  client.session.receive([auth("d"), auth("e")]);
  client.session.end();
  state.isRevoked = true;
  await advance(1_000);
  expect([checked, host.countError.mock.calls]).toEqual([["a", "c", "d"], []]);
});

test("welcome identifies a visitor by the subject, or else by the readable keys", async () => {
  const { open } = memorySession();
  const keyLimit = { keys: ["a"], prefixes: ["b"] };
  const grants = [
    { topics: ["t"], operations: ["READ"], keyLimit },
    { topics: ["t"], operations: ["WRITE"], keyLimit: { keys: ["c"], prefixes: [] } },
    { topics: ["u"], operations: ["READ"] },
  ] as const;
  const welcome = async (more: object) =>
    (await open({ identity: { ...UNSECURED, recordLimit: { grants, ...more } } }).send({ t: "hello" }))[0]!;
  const [unnamed, named] = [await welcome({}), await welcome({ subject: "ann" })];
  expect([unnamed["key_ids"], named["key_ids"]]).toEqual([keyIdsOf(keyLimit), undefined]);
  expect(named["caller"]).not.toBe(unnamed["caller"]);
});

test("queue frames need READ on the queue", async () => {
  const { connect } = memorySession();
  const { identity, state } = user();
  state.denied = ["q"];
  const frames = await connect({ identity }).send({ t: "receive", id: 1, queue: "q" });
  expect(frames).toMatchObject([
    { id: 1, problem: { status: 403, required: { operation: "READ", resource_type: "GROUP" } } },
  ]);
});

const CHANGES = [
  ["stays after an unrelated denial", 60_000, { denied: ["other"] }, 1],
  ["stays after its token expires", 500, {}, 1],
  ["leaves when its token is revoked", 60_000, { isRevoked: true }, 0],
  ["leaves when its group is denied", 60_000, { denied: ["g"] }, 0],
  ["leaves when its topic is denied", 60_000, { denied: ["t"] }, 0],
] as const;

test.each(CHANGES)("a WebSocket member %s", async (_name, expiresInMs, change, count) => {
  const { engine, members } = await groupBroker();
  const { identity, state } = user(expiresInMs);
  await sessionServer(engine)
    .connect({ identity })
    .send({ t: "sub", id: 1, topics: ["t"], group: "g" });
  Object.assign(state, change);
  await advance(1_250);
  expect(await members()).toHaveLength(count);
});

test.each(CHANGES)(
  "a REST member %s, whatever happens to its earlier token",
  async (_name, expiresInMs, change, count) => {
    const { engine, members } = await groupBroker();
    const { session } = new MemberSessions(engine, () => () => {}).join("g", { topics: ["t"] });
    await settle();
    const [earlier, latest] = [user(), user(expiresInMs)];
    for (const { identity } of [earlier, latest]) session.usedBy(identity);
    earlier.state.isRevoked = true;
    Object.assign(latest.state, change);
    await advance(1_250);
    expect(await members()).toHaveLength(count);
    await finish(session.leave("the test is over"));
  },
);

test("a denial ends only the subscriptions and receives that need the permission", async () => {
  const { connect, views, host } = memorySession();
  const { identity, state } = user();
  const receive = (_queue: string, { signal }: { signal: AbortSignal }) =>
    new Promise((resolve) => signal.addEventListener("abort", () => resolve([])));
  const client = connect({
    identity,
    services: () => ({ queues: { receive } }) as unknown as ReturnType<SessionHost["services"]>,
  });
  const subs = [{ topics: [TOPIC] }, { view: `topic:${TOPIC}` }, { view: "topics" }];
  await client.send(...subs.map((sub, id) => ({ t: "sub", id, ...sub })), { t: "receive", id: 3, queue: "q" });
  state.denied = [TOPIC, "q"];
  await advance(1_000);
  const frames = await client.send({ t: "produce", id: 4, topic: TOPIC, writes: [] });
  expect(frames).toMatchObject([0, 1, 3, 4].map((id) => ({ t: "error", id, problem: { status: 403 } })));
  expect([views.map(({ calls }) => calls.at(-1)), host.subscriptions.open]).toEqual([["close", "begin"], 0]);
});
