/** The permissions for the offsets of consumer groups and share groups (BA1). */
import { ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import {
  ALLOWED,
  authorize,
  expectNeeds,
  GROUP_DENIED,
  ID,
  naming,
  NOT_COORDINATOR,
  OK,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./harness.ts";

const G = { groupId: "g" };
const topic = (name: string, fields = {}) => ({ name, partitions: [{ partitionIndex: 3, ...fields }] });
const shared = (topicName: string, fields = {}) => ({ topicName, partitions: [{ partitionIndex: 3, ...fields }] });

test.each([
  ["OffsetCommit", 9, { "READ GROUP g": { topics: [topic("mine", GROUP_DENIED)] } }],
  ["OffsetDelete", 0, { "DELETE GROUP g": { ...GROUP_DENIED, topics: [] } }],
  [
    "TxnOffsetCommit",
    4,
    {
      "WRITE TRANSACTIONAL_ID x": { topics: [topic("mine", TRANSACTION_DENIED)] },
      "READ GROUP g": { topics: [topic("mine", GROUP_DENIED)] },
    },
  ],
] as const)("%s needs its group, and READ on each topic", (name, version, needs) => {
  const [acls, topics] = [[...Object.keys(needs), "READ TOPIC mine"], [topic("mine")]];
  const request = { ...G, transactionalId: "x", topics };
  const options = { version, handled: { topics } };
  expect(authorize(name, request, acls, options)).toMatchObject(ALLOWED);
  for (const [needed, response] of Object.entries<object>(needs))
    expect(authorize(name, request, [...acls, `DENY ${needed}`], options)).toMatchObject({ served: null, response });
  expect(authorize(name, { ...request, topics: [topic("other"), ...topics] }, acls, options)).toMatchObject({
    served: request,
    response: { topics: [topic("mine", OK), topic("other", TOPIC_DENIED)] },
    denials: ["READ TOPIC other"],
  });
});

test("a response with an error for the group gets no errors for topics", () => {
  const [acls, failed] = [["ALL GROUP g"], { handled: NOT_COORDINATOR }];
  const [request, empty] = [
    { ...G, topics: [topic("other")] },
    { ...NOT_COORDINATOR, topics: [] },
  ];
  expect(authorize("OffsetDelete", request, acls, failed).response).toMatchObject(empty);
  expect(authorize("OffsetFetch", request, acls, { ...failed, version: 7 }).response).toMatchObject(empty);
  const group = { ...G, topics: [{ topicName: "other" }] };
  for (const name of ["AlterShareGroupOffsets", "DeleteShareGroupOffsets"] as const)
    expect(authorize(name, group, acls, failed).response).toMatchObject({ ...NOT_COORDINATOR, responses: [] });
  const handled = { groups: [empty] };
  expect(authorize("DescribeShareGroupOffsets", { groups: [group] }, acls, { handled }).response).toMatchObject(
    handled,
  );
});

const DESCRIBE_MINE = ["DESCRIBE GROUP g*", "DESCRIBE TOPIC mine"];
const wanted = (name: string) => ({ name, partitionIndexes: [3] });
const unfetched = (name: string, error: object) => topic(name, { committedOffset: -1, metadata: "", ...error });

test.each([
  [1, [wanted("mine")], { ...OK, topics: [unfetched("mine", GROUP_DENIED)] }],
  [1, null, { ...OK, topics: [] }],
  [2, [wanted("mine")], { ...GROUP_DENIED, topics: [] }],
])("OffsetFetch v%i needs DESCRIBE on the group (%#)", (version, topics, response) => {
  const result = authorize("OffsetFetch", { ...G, topics }, ["ALL TOPIC *"], { version });
  expect(result).toMatchObject({ served: null, response, denials: ["DESCRIBE GROUP g"] });
});

test.each([
  {
    rule: "rejects a denied topic that it names",
    topics: [wanted("other"), wanted("mine")],
    served: [wanted("mine")],
    stored: [topic("mine")],
    visible: [topic("mine", OK), unfetched("other", TOPIC_DENIED)],
    denials: ["DESCRIBE TOPIC other"],
  },
  {
    rule: "hides a denied topic among all",
    topics: null,
    served: null,
    stored: [topic("other"), topic("mine")],
    visible: [topic("mine", OK)],
    denials: [],
  },
])("OffsetFetch $rule", ({ topics, served, stored, visible, denials }) => {
  const single = authorize("OffsetFetch", { ...G, topics }, DESCRIBE_MINE, { version: 7, handled: { topics: stored } });
  expect(single).toMatchObject({ served: { ...G, topics: served }, response: { topics: visible }, denials });
  const first = { groupId: "g1", topics: [] };
  const request = { groups: [{ groupId: "h" }, first, { ...G, topics }] };
  const handled = { groups: [first, { ...G, topics: stored }] };
  expect(authorize("OffsetFetch", request, DESCRIBE_MINE, { version: 8, handled })).toMatchObject({
    served: { groups: [first, { ...G, topics: served }] },
    response: { groups: [first, { ...G, topics: visible }, { groupId: "h", ...GROUP_DENIED }] },
    denials: ["DESCRIBE GROUP h", ...denials],
  });
});

test("OffsetFetch decides by a topic's id, and drops a name that comes with it", () => {
  const topics = [
    { ...wanted("other"), topicId: ID.unknown },
    { ...wanted("mine"), topicId: ID.other },
  ];
  const options = { version: 10, handled: { groups: [G] } };
  expect(authorize("OffsetFetch", { groups: [{ ...G, topics }] }, DESCRIBE_MINE, options)).toMatchObject({
    served: { groups: [{ topics: [{ ...wanted(""), topicId: ID.unknown }] }] },
    response: { groups: [{ topics: [{ topicId: ID.other, partitions: [TOPIC_DENIED] }] }] },
  });
});

test("DescribeShareGroupOffsets rejects denied groups and named topics, and hides other topics", () => {
  const topics = ["other", "mine"].map((topicName) => ({ topicName, partitions: [3] }));
  const all = { groupId: "g1", topics: null };
  const request = { groups: [{ groupId: "h" }, all, { ...G, topics }] };
  const handled = { groups: [{ topics: [shared("hidden"), shared("mine")] }, { topics: [shared("mine")] }] };
  const other = shared("other", { startOffset: -1, ...naming(TOPIC_DENIED, "DESCRIBE", "topic") });
  expect(authorize("DescribeShareGroupOffsets", request, DESCRIBE_MINE, { handled })).toMatchObject({
    served: { groups: [all, { ...G, topics: [topics[1]] }] },
    response: {
      groups: [
        { topics: [shared("mine")] },
        { topics: [shared("mine"), { ...other, topicId: ZERO_UUID }] },
        { groupId: "h", ...naming(GROUP_DENIED, "DESCRIBE", "group") },
      ],
    },
    denials: ["DESCRIBE GROUP h", "DESCRIBE TOPIC other"],
  });
});

test.each([
  ["AlterShareGroupOffsets", "READ", shared("other", naming(TOPIC_DENIED, "READ", "topic"))],
  ["DeleteShareGroupOffsets", "DELETE", { topicName: "other", ...naming(TOPIC_DENIED, "READ", "topic") }],
] as const)("%s needs %s on the group, and READ on each topic", (name, operation, error) => {
  const needed = `${operation} GROUP g`;
  expectNeeds(name, G, { [needed]: naming(GROUP_DENIED, operation, "group") });
  const [request, handled] = [{ ...G, topics: [shared("mine"), shared("other")] }, { responses: [shared("mine")] }];
  expect(authorize(name, request, [needed, "READ TOPIC mine"], { handled })).toMatchObject({
    served: { ...G, topics: [shared("mine")] },
    response: { responses: [{ ...error, topicId: ZERO_UUID }, shared("mine")] },
    denials: ["READ TOPIC other"],
  });
});
