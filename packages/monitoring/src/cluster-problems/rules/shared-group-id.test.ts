/** The rules that look at how clients are set up: their group ids (PB45, PB75) and their timestamps (PB78). */
import { type GroupMemberInfo, writerColumns } from "@vitrine/api";
import { expect, test } from "vitest";
import type { GroupFacts } from "./group-facts.ts";
import type { Context } from "./group-finding.ts";
import { ReportedTimes } from "./reported-times.ts";
import { mixedSubscriptions, sharedGroupId } from "./shared-group-id.ts";
import { Successors } from "./successors.ts";
import { TimestampRules } from "./timestamp-rules.ts";

const member = (client_id: string, topics: string[], assigned: Record<string, number[]>) =>
  ({ client_id, topics, assigned }) as unknown as GroupMemberInfo;
const partitionsOf = (topic: string) => (topic === "orders" ? [0, 1, 2, 3] : [0, 1]);

test("PB75 a partition is unread unless a subscriber of its topic has it", () => {
  const [first, second] = [member("shop", ["orders"], { orders: [0] }), member("shop", ["orders"], { orders: [2] })];
  const mailer = member("mailer", ["mail", "audit"], { orders: [1, 3], audit: [0, 1] });
  expect(mixedSubscriptions([first, second], partitionsOf)).toBeUndefined();
  expect(mixedSubscriptions([first, member("starting", [], {})], partitionsOf)).toBeUndefined();
  const findingsOf = (...members: GroupMemberInfo[]) => {
    const group = { id: "g", mixed: mixedSubscriptions(members, partitionsOf), membership: { generation: 7 } };
    return [...sharedGroupId({ group, subject: { label: "Group g" } } as unknown as Context)];
  };
  const evidence = [
    "Client shop subscribes to orders",
    "Client mailer subscribes to mail, audit",
    "No member reads 2 partitions of orders",
    "No member reads 2 partitions of mail",
  ];
  expect(findingsOf(first, mailer, second)).toMatchObject([
    {
      part: "7",
      pendingMs: 30_000,
      progress: { topic: "orders", partitions: [1, 3] },
      evidence: evidence.map((text) => ({ text })),
    },
  ]);
  const upgraded = member("shop-2", ["audit", "orders"], { orders: [1, 2, 3] });
  expect(findingsOf(first, upgraded)).toMatchObject([{ pendingMs: 120_000, progress: { topic: "audit" } }]);
  expect(findingsOf(first, upgraded, mailer)).toMatchObject([{ pendingMs: 30_000 }]);
});

test("PB45 a group is replaced in the topics that a later run of its application reads", () => {
  const successors = new Successors();
  const update = (id: string, members: number, topics: string[], firstS: number, lastS: number) =>
    successors.update({ id, members, membership: { topics }, readers: new Map() } as unknown as GroupFacts, {
      firstMs: 1_000 * firstS,
      lastMs: 1_000 * lastS,
    });
  expect(update("shop-2222", 1, ["orders", "mail"], 500, 900)).toEqual([]);
  update("billing-2222", 1, ["audit"], 500, 900);
  const all = ["orders", "audit", "mail"];
  expect(update("shop-1111", 0, all, 100, 530)).toEqual(["orders", "mail"]);
  // It still runs, ran beside the other for minutes, began later, or has a fixed name.
  expect([
    update("shop-1111", 1, all, 100, 530),
    update("shop-3333", 0, all, 100, 700),
    update("shop-4444", 0, all, 510, 520),
    update("shop", 0, all, 100, 200),
  ]).toEqual([[], [], [], []]);
});

test("PB78 each topic names its own clients, and a dismissal lasts until one of them sends another timestamp", () => {
  const writer = (id: string, topic: string, seconds_ts: number | null) =>
    writerColumns.row({ id, topic, client_id: `client-${id}`, user: "", rate: 1, agent: "", seconds_ts });
  const rows = [
    writer("a", "orders", 1),
    writer("b", "audit", 2),
    writer("c", "orders", 3),
    writer("d", "orders", null),
  ];
  const rules = new TimestampRules();
  const findings = (current: typeof rows) => [...rules.findings(current, () => undefined)];
  const clientsOf = (current: typeof rows) =>
    findings(current).map(({ resource, evidence }) => [resource.name, JSON.stringify(evidence).match(/client-\w/g)]);
  const audit = ["audit", ["client-b"]];
  expect(clientsOf(rows)).toEqual([["orders", ["client-a", "client-c"]], audit]);
  findings(rows)[0]!.dismiss!();
  expect(clientsOf(rows)).toEqual([audit]);
  expect(clientsOf(rows.with(2, writer("c", "orders", 4)))).toEqual([audit, ["orders", ["client-c"]]]);
});

test("PB112 a reported time in the future counts as the moment at which it was first seen", () => {
  const times = new ReportedTimes();
  const update = (nowMs: number, ahead: number) => {
    times.update(
      [
        ["past", 5_000],
        ["ahead", ahead],
      ],
      nowMs,
    );
    return [times.localMs("past"), times.localMs("ahead")];
  };
  expect([update(10_000, 9e6), update(20_000, 9e6), update(30_000, 8e6)]).toEqual([
    [5_000, 10_000],
    [5_000, 10_000],
    [5_000, 30_000],
  ]);
});
