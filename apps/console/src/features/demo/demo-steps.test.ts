import { expect, onTestFinished, test } from "vitest";
import { failure, show } from "../../../test/page.ts";
import { actionHttp } from "../../rest/http.ts";
import { demoNames } from "./demo-names.ts";
import { runDemo } from "./demo-steps.ts";
import { type DemoAction, demoStore } from "./demo-store.ts";

const names = demoNames("cluster-a").current;
const [source, result] = [`/topics/${names.sourceTopic}`, `/topics/${names.resultTopic}`];
const [queue, group] = [`/queues/${names.queue}`, `/groups/${names.group}`];
const connector = `/services/connect/connectors/${names.connector}`;

/** What the gateway reports if each name belongs to a resource on this topic, or with this setting. */
const resources = (sourceTopic: string, resultTopic: string, config: object): Record<string, unknown> => ({
  [source]: { config },
  [result]: { config },
  [queue]: { topics: [names.resultTopic, resultTopic] },
  [group]: {},
  [`${group}/lag`]: { partitions: [{ topic: names.resultTopic }, { topic: resultTopic }] },
  [`${connector}/config`]: { "kafka.topic": sourceTopic },
  "/sql/catalog": {
    queries: [],
    sources: [
      { name: names.sourceStream, topic: sourceTopic },
      { name: names.resultStream, topic: resultTopic },
    ],
  },
});
const own = resources(names.sourceTopic, names.resultTopic, names.topicMark);
const foreign = resources("theirs", "theirs", demoNames("cluster-b").current.topicMark);
const WRITES = [
  `PUT ${source}`,
  `PUT ${result}`,
  "POST /sql",
  `PUT ${queue}`,
  `PUT ${connector}/config`,
  `PUT ${connector}/resume`,
  `POST ${connector}/restart`,
  `PUT ${connector}/stop`,
  ...[source, result, queue, group, connector, `${connector}/offsets`].map((path) => `DELETE ${path}`),
];

async function run(action: DemoAction, existing: Record<string, unknown>, http: Record<string, unknown> = {}, ms = 0) {
  const reads = Object.keys(own).map((path) => [`GET ${path}`, existing[path] ?? failure(404, "absent")]);
  const writes = WRITES.map((write) => [write, {}]);
  const page = await show(null, { http: { ...Object.fromEntries([...reads, ...writes]), ...http } });
  onTestFinished(() => demoStore.setState(demoStore.getInitialState()));
  const outcome = runDemo(action, names, actionHttp);
  for (let passedMs = 0; passedMs < ms; passedMs += 5_000) await page.pass(5_000);
  const succeeded = await outcome;
  return {
    succeeded,
    ...demoStore.getState(),
    bodies: page.writes.map(([, body]) => body),
    writes: page.writes.map(([request]) => request),
  };
}

test("the pipeline is created from its topics to its connector, and resumed if it exists", async () => {
  const created = await run("start", {});
  expect(created).toMatchObject({ succeeded: true, isConsuming: true, progress: null });
  expect(created.writes).toEqual([
    `PUT ${source}`,
    `PUT ${result}`,
    "POST /sql",
    `PUT ${queue}`,
    `PUT ${connector}/config`,
  ]);
  expect(created.bodies).toMatchObject([
    { config: names.topicMark },
    { config: names.topicMark },
    {},
    { topic: names.resultTopic },
    { "kafka.topic": names.sourceTopic, iterations: "100000", "max.interval": "200" },
  ]);
  const restart = `POST ${connector}/restart?includeTasks=true&onlyFailed=true`;
  expect((await run("start", own)).writes).toEqual(["POST /sql", `PUT ${queue}`, `PUT ${connector}/resume`, restart]);
});

test.each([
  ["RUNNING", true, []],
  ["PAUSED", true, [{ sql: "RESUME Q;" }]],
  ["ERROR", false, []],
])("Resume finds its query %s", async (state, succeeded, statements) => {
  const queries = [{ id: "Q", sink: names.resultStream, state }];
  const outcome = await run("start", { ...own, "/sql/catalog": { sources: [], queries } });
  expect([outcome.succeeded, outcome.bodies.filter((body) => Object.hasOwn(body ?? {}, "sql"))]).toEqual([
    succeeded,
    statements,
  ]);
});

test.each([
  [`topic ${names.sourceTopic}`, { [source]: foreign[source] }, 0],
  [`topic ${names.resultTopic}`, { [result]: own[result] }, 0],
  [`group ${names.group}`, { [group]: {} }, 0],
  [`queue ${names.queue}`, { [queue]: own[queue] }, 0],
  [`stream ${names.resultStream}`, { ...own, "/sql/catalog": foreign["/sql/catalog"] }, 1],
  [`queue ${names.queue}`, { ...own, [queue]: foreign[queue] }, 2],
  [`connector ${names.connector}`, { ...own, [`${connector}/config`]: foreign[`${connector}/config`] }, 3],
])("a user's %s stops the start before it is changed", async (resource, existing, step) => {
  const outcome = await run("start", existing);
  expect(outcome).toMatchObject({ succeeded: false, isOpen: true, isConsuming: false, progress: { step } });
  expect(outcome.error).toContain(`The ${resource} already exists`);
  expect(outcome.writes).toEqual(["POST /sql", `PUT ${queue}`].slice(0, Math.max(0, step - 1)));
});

test("removal deletes only the demo's resources, and its source topic last", async () => {
  const removed = await run("remove", own);
  expect(JSON.stringify(removed.bodies).match(/DROP[^;]*/g)).toEqual(
    [names.resultStream, names.sourceStream].map((name) => `DROP STREAM IF EXISTS ${name}`),
  );
  expect(removed.writes.slice(2)).toEqual([
    `PUT ${connector}/stop`,
    ...[`${connector}/offsets`, connector, queue, result, group, source].map((path) => `DELETE ${path}`),
  ]);
  for (const existing of [foreign, { "/sql/catalog": failure(501, "no SQL") }])
    expect(await run("remove", existing)).toMatchObject({ succeeded: true, writes: [] });
});

test("a group that is still in use is retried for a while, and then the source topic stays", async () => {
  let rejections = 2;
  const busy = failure(409, "The group has members.");
  const later = await run("remove", own, { [`DELETE ${group}`]: () => (rejections-- > 0 ? busy() : {}) }, 10_000);
  expect([later.succeeded, later.writes.at(-1)]).toEqual([true, `DELETE ${source}`]);
  const never = await run("remove", own, { [`DELETE ${group}`]: busy }, 45_000);
  expect([never.succeeded, never.progress?.step, never.writes.at(-1)]).toEqual([false, 4, `DELETE ${group}`]);
});
