import { expect, test } from "vitest";
import { checkGoal, electionCommand, goalBody, goalOf, reassignCommand, throttleOf, withReplica } from "./goal.ts";

test.each([
  ["goal=move&topic=t&partitions=2&replicas=3,x,0,3", { partitions: [{ topic: "t", partition: 2, replicas: [3, 0] }] }],
  ["", { spread: true }],
  ["goal=empty&broker=2&fewer=1", { empty: [2], fewer_replicas: true }],
  ["goal=replication&factor=2&topic=orders", { topics: ["orders"], replication: 2 }],
  [
    "topic=orders&partitions=0, 2",
    {
      partitions: [
        { topic: "orders", partition: 0 },
        { topic: "orders", partition: 2 },
      ],
      spread: true,
    },
  ],
])("the query ?%s requests %j", (query, body) => {
  const form = goalOf(Object.fromEntries(new URLSearchParams(query)));
  expect(checkGoal(form)).toEqual({});
  expect(goalBody(form)).toEqual(body);
});

test("validation errors name their fields", () => {
  expect(Object.keys(checkGoal(goalOf({ goal: "empty" })))).toEqual(["broker"]);
  expect(Object.keys(checkGoal(goalOf({ topic: "t", partitions: "0,x", throttle: "fast" })))).toEqual([
    "partitions",
    "throttle",
  ]);
});

test("a move needs partitions and brokers, and never has a broker twice", () => {
  expect(Object.keys(checkGoal(goalOf({ goal: "move", topic: "t" })))).toEqual(["partitions", "replicas"]);
  expect([3, 2, null].map((broker) => withReplica([1, 2], 0, broker).join())).toEqual(["3,2", "2,1", "2"]);
  expect([0, 1].map((broker) => withReplica([1, 2], 2, broker).join())).toEqual(["1,2,0", "2,1"]);
});

test("a throttle accepts units", () => {
  expect(["10 MB", "10MB/s", "1048576", "", "0", "quick"].map(throttleOf)).toEqual([
    10e6,
    10e6,
    1_048_576,
    null,
    null,
    null,
  ]);
});

test("the Kafka CLI commands pass the plan as a file and the partitions by number", () => {
  expect(reassignCommand("curl URL", { servers: "a:1", throttle: 5 })).toBe(
    "curl URL > plan.json\nkafka-reassign-partitions.sh --bootstrap-server a:1 --reassignment-json-file plan.json --throttle 5 --execute",
  );
  const tool = "kafka-leader-election.sh --bootstrap-server a:1 --election-type preferred";
  expect(electionCommand("a:1", undefined, [])).toBe(`${tool} --all-topic-partitions`);
  expect(electionCommand("a:1", "t", [{ partition: 4 }])).toBe(`${tool} --topic t --partition 4`);
  expect(electionCommand("a:1", "t", [{ partition: 4 }, { partition: 6 }])).toContain("for p in 4 6;");
});
