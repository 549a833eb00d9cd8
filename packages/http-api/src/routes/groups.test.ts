/** The group routes on real brokers. The model of committed offsets is a plain map of what the test has committed. */
import type {
  GroupDetail,
  GroupLagReply,
  GroupList,
  GroupOffsetsReply,
  MemberRecordsReply,
  MemberReply,
  Problem,
  ResetOffsetsReply,
} from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { type Gateway, startGateway } from "../../test/small-gateway.ts";

const PARTITIONS = [
  { topic: "orders", partition: 0, logStart: 0, end: 5 },
  { topic: "orders", partition: 1, logStart: 2, end: 9 },
  { topic: "users", partition: 0, logStart: 0, end: 3 },
  { topic: "users", partition: 1, logStart: 0, end: 7 },
];
type Partition = (typeof PARTITIONS)[number];

async function withTopics(): Promise<Gateway> {
  const gateway = await startGateway();
  await gateway.createTopic("orders", [5, 9]);
  await gateway.createTopic("users", [3, 7]);
  await gateway.call("DELETE", "/topics/orders/partitions/1/records?before=2");
  return gateway;
}

const positionsOf = ({ records }: MemberRecordsReply) =>
  records.map(({ topic, partition, offset, value }) => [`${topic}-${partition}@${offset}`, value]);

test("commits, resets, skips and deletions change the named offsets of the named group, and no others", async () => {
  const { call, get, status } = await withTopics();
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const groups = new Map(["audit", "billing"].map((group) => [group, new Map<Partition, number>()]));
  const steps = ["commit", "shift", "plan", "skip", "commit", "earliest", "delete", "latest"] as const;
  for (const [group, offsets] of groups) {
    await call("PUT", `/groups/${group}/offsets`, { orders: { 0: 1, 1: 4 }, users: { 0: 2, 1: 6 } });
    for (const [index, at] of PARTITIONS.entries()) offsets.set(at, [1, 4, 2, 6][index]!);
  }
  for (const step of steps) {
    const [group, offsets] = [...groups][randomBelow(random, 2)]!;
    const at = [...offsets.keys()][randomBelow(random, offsets.size)]!;
    const { topic, partition, logStart, end } = at;
    const [url, before] = [`/groups/${group}/offsets`, offsets.get(at)!];
    const partitions = { [topic]: [partition] };
    if (step === "commit") {
      const offset = logStart + randomBelow(random, end - logStart);
      const committed = { [topic]: { [partition]: offset } };
      expect(await call("PUT", url, committed)).toEqual({ group, committed });
      offsets.set(at, offset);
    } else if (step === "delete") {
      expect(await call("DELETE", url, partitions)).toEqual({ group, deleted: partitions });
      offsets.delete(at);
    } else if (step === "skip") {
      if (before === end) continue;
      await call("POST", `${url}/skip?dry_run=1`, { topic, partition, offset: before });
      expect(await call("POST", `${url}/skip`, { topic, partition, offset: before })).toMatchObject({ before });
      offsets.set(at, before + 1);
    } else {
      const wanted = { shift: before - 3, plan: before + 2, earliest: logStart, latest: end }[step];
      const after = Math.max(logStart, Math.min(end, wanted));
      const target = step === "shift" || step === "plan" ? { shift: wanted - before } : { to: step };
      const isPlan = step === "plan";
      expect(await call("POST", `${url}/reset${isPlan ? "?dry_run=1" : ""}`, { ...target, partitions })).toEqual({
        group,
        dry_run: isPlan,
        etag: expect.any(String),
        partitions: [{ topic, partition, before, after, log_start: logStart, end, clamped: after !== wanted }],
      });
      if (!isPlan) offsets.set(at, after);
    }
    for (const [name, expected] of groups) {
      const lag = await get<GroupLagReply>(`/groups/${name}/lag`);
      expect(
        lag.partitions.filter(({ committed }) => committed !== null),
        `${name} after ${step}`,
      ).toMatchObject(
        [...expected].map(([row, committed]) => ({
          topic: row.topic,
          partition: row.partition,
          committed,
          end: row.end,
          lag: row.end - committed,
        })),
      );
    }
  }
  expect(await status("DELETE", "/groups/audit")).toBe(204);
  expect(await status("DELETE", "/groups/audit")).toBe(404);
  expect(await status("DELETE", "/groups/audit?missing_ok=1")).toBe(204);
  expect(await status("GET", "/groups/audit/offsets")).toBe(404);
  expect((await get<GroupList>("/groups")).data.map(({ group }) => group)).toEqual(["billing"]);
});

test("the tag of a group's offsets covers each field, and guards each kind of change", async () => {
  const { call, send, status } = await withTopics();
  const url = "/groups/billing/offsets";
  const tags: string[] = [];
  for (const commit of [4, 5, { offset: 5, leader_epoch: 0 }, { offset: 5, leader_epoch: 0, metadata: "note" }]) {
    await call("PUT", url, { users: { 0: 2 }, orders: { 1: commit } });
    tags.push((await send("GET", url)).headers.etag!);
  }
  expect(new Set(tags).size).toBe(4);
  const { json } = await send<GroupOffsetsReply>("GET", `${url}?stable=1`);
  expect(json).toEqual({
    group: "billing",
    offsets: { orders: { 1: 5 }, users: { 0: 2 } },
    data: [
      { topic: "orders", partition: 1, offset: 5, leader_epoch: 0, metadata: "note" },
      { topic: "users", partition: 0, offset: 2, leader_epoch: null, metadata: "" },
    ],
  });
  const [stale, current] = [{ "if-match": tags[2]! }, { "if-match": tags[3]! }];
  expect((await call<ResetOffsetsReply>("POST", `${url}/reset?dry_run=1`, { to: 3 })).etag).toBe(tags[3]);
  expect(await status("PUT", url, { users: { 0: 1 } }, stale)).toBe(412);
  expect(await status("POST", `${url}/reset`, { to: 3 }, stale)).toBe(412);
  expect(await status("DELETE", url, { users: [] }, stale)).toBe(412);
  expect(await status("PUT", url, { users: { 2: 1 } })).toBe(404);
  expect(await status("PUT", url, { users: {} })).toBe(422);
  expect((await send<Problem>("DELETE", "/groups/billing", { topic: "users", partition: 1 })).json.hint).toContain(
    '{"users":[1]}',
  );
  expect(await call("DELETE", url, { users: [] }, current)).toEqual({ group: "billing", deleted: { users: [0] } });
});

test("members share the partitions, read each record once, and commit their own", async () => {
  const { call, get, send, status } = await withTopics();
  const join = (member: string, topics: string[], wait = "10s") =>
    send<MemberReply>("POST", `/groups/billing/members?wait=${wait}`, { member, topics, from: "earliest" });
  const [ann, bob] = await Promise.all([join("ann", ["orders"]), join("bob", ["users"])]);
  const members = [
    { topic: "orders", reply: ann.json },
    { topic: "users", reply: bob.json },
  ];
  for (const { topic, reply } of members) {
    const own = PARTITIONS.filter((at) => at.topic === topic);
    const names = own.flatMap(({ partition, logStart, end }) =>
      Array.from({ length: end - logStart }, (_, index) => `${topic}-${partition}@${logStart + index}`),
    );
    const polls: MemberRecordsReply[] = [];
    let committed: unknown;
    while (polls.flatMap(positionsOf).length < names.length) {
      // As if this response were lost.
      await get(`${reply.records}?limit=3&wait=5s`);
      polls.push(await get(`${reply.records}?limit=4&wait=5s`));
      committed = await call("POST", `/groups/billing/members/${reply.member}/commit`, {});
    }
    expect(new Set(polls.flatMap(positionsOf))).toEqual(new Set(names.map((name) => [name, name])));
    expect(Math.max(...polls.map(({ records }) => records.length))).toBe(4);
    const ends = { [topic]: Object.fromEntries(own.map(({ partition, end }) => [partition, end])) };
    expect(polls.at(-1)).toMatchObject({ state: "stable", assignment: { [topic]: [0, 1] }, next: ends, lag: 0 });
    expect(committed).toEqual({ group: "billing", committed: ends });
  }
  // Each offset is committed by the member that owns its partition.
  await call("PUT", "/groups/billing/offsets", { orders: { 1: 6 }, users: { 0: 1 } });
  await call("POST", `/groups/billing/members/${bob.json.member}/commit`, { users: { 1: 3 } });
  const { offsets } = await get<GroupOffsetsReply>("/groups/billing/offsets");
  expect(offsets).toEqual({ orders: { 0: 5, 1: 6 }, users: { 0: 1, 1: 3 } });
  const detail = await get<GroupDetail>("/groups/billing");
  expect(detail).toMatchObject({ state: "Stable", lag: 3 + 2 + 4 });
  expect(Object.fromEntries(detail.members.map(({ instance_id, assigned }) => [instance_id, assigned]))).toEqual({
    ann: { orders: [0, 1] },
    bob: { users: [0, 1] },
  });
  expect(await get("/groups/billing/members")).toEqual({ data: detail.members, next: null });
  expect((await join("ann", ["orders"])).status).toBe(200);

  for (const group of ["bills", "rebill"]) await call("PUT", `/groups/${group}/offsets`, { users: { 0: 1 } });
  const listed = async (query: string) =>
    (await get<GroupList>(`/groups?${query}`)).data.map((row) => `${row.group} ${row.state} ${row.members}`);
  expect(await listed("prefix=bill")).toEqual(["billing Stable 2", "bills Empty 0"]);
  expect(await listed("state=Empty")).toEqual(["bills Empty 0", "rebill Empty 0"]);
  expect(await listed("state=Empty&limit=1")).toEqual(["bills Empty 0"]);

  await call("POST", "/topics/users/records", { partition: 1, value: "last" });
  const lines = await send("GET", `${bob.json.records}?wait=5s`, undefined, { accept: "application/x-ndjson" });
  expect(JSON.parse(lines.text)).toMatchObject({ topic: "users", p: 1, o: 7, v: "last" });
  expect(await status("DELETE", "/groups/billing")).toBe(409);
  expect(await call("DELETE", `/groups/billing/members/${bob.json.member}`)).toEqual({
    group: "billing",
    member: bob.json.member,
    left: true,
    partitions: { users: [0, 1] },
  });
  expect(await status("GET", bob.json.records)).toBe(404);
});

test("a wait for a group ends when it has caught up with the named topics", async () => {
  const { call, send, status } = await withTopics();
  await call("PUT", "/groups/billing/offsets", { orders: { 0: 5, 1: 9 }, users: { 0: 3, 1: 6 } });
  expect(await call("GET", "/groups/billing/caught-up?wait=0&topics=orders")).toEqual({ group: "billing" });
  const behind = await send<Problem>("GET", "/groups/billing/caught-up?wait=50ms&topics=orders,users");
  expect([behind.status, behind.json.detail]).toEqual([409, expect.stringMatching(/Empty with 0 members: .*users/)]);
  expect(await status("GET", "/groups/billing/ready?wait=0&topics=orders")).toBe(409);
  expect(await status("GET", "/groups/missing/caught-up?wait=0")).toBe(409);
  expect(await status("GET", "/groups/billing/caught-up?wait=11m")).toBe(422);
});
