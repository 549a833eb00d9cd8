/** The queue routes on real brokers. The model is each job's state and delivery count, as the manual describes them. */
import type {
  AcknowledgeReply,
  DeadJobList,
  Job,
  OpenJobList,
  Problem,
  QueueDetail,
  QueueList,
  QueueWorkerList,
  ReceiveReply,
} from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { startGateway } from "../../test/small-gateway.ts";

const HOUR_MS = 3_600_000;
const nameOf = (job: Pick<Job, "topic" | "partition" | "offset">) => `${job.topic}-${job.partition}@${job.offset}`;

/** The queue `mail` on the topic `jobs`, beside another queue on that topic. */
async function withQueue(counts: readonly number[]) {
  const gateway = await startGateway();
  await gateway.createTopic("jobs", counts);
  const body = { topic: "jobs", from: "earliest", backoff_ms: 0, max_deliveries: 10, lock_ms: 60_000 };
  expect(await gateway.status("PUT", "/queues/mail", body)).toBe(201);
  expect(await gateway.status("PUT", "/queues/audit-mail", body)).toBe(201);
  const receive = async (query: string) =>
    (await gateway.call<ReceiveReply>("POST", `/queues/mail/receive?wait=2s&${query}`)).jobs;
  return { ...gateway, receive };
}

interface JobModel {
  state: "waiting" | "in_flight" | "delayed" | "accepted" | "dead";
  deliveries: number;
  holder?: string;
  receipt?: string;
}

test("each action changes the job of its receipt, as all lists and counts then report", async () => {
  const { call, get, pass, receive } = await withQueue([7, 9]);
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const model = new Map<string, JobModel>();
  for (const [partition, count] of [7, 9].entries())
    for (let offset = 0; offset < count; offset++)
      model.set(nameOf({ topic: "jobs", partition, offset }), { state: "waiting", deliveries: 0 });
  const inState = (state: JobModel["state"]) => [...model].filter(([, job]) => job.state === state);
  const actions = ["reject", "accept", "release", "delay", "extend", "return"] as const;

  for (const [round, step] of [...actions, ...actions].entries()) {
    const worker = `worker-${round % 2}`;
    if (inState("waiting").length > 0) {
      const jobs = await receive(`max=2&worker=${worker}&lock_ms=${HOUR_MS + round}`);
      expect(jobs.length).toBeOneOf([1, 2]);
      for (const job of jobs) {
        const { state, deliveries } = model.get(nameOf(job))!;
        expect({ state, ...job }).toMatchObject({
          state: "waiting",
          key: `k${job.offset}`,
          value: nameOf(job),
          delivery_count: deliveries + 1,
          lock_ms: HOUR_MS + round,
        });
        model.set(nameOf(job), {
          state: "in_flight",
          deliveries: deliveries + 1,
          holder: worker,
          receipt: job.receipt,
        });
      }
    }
    const held = inState("in_flight");
    const [name, job] = held[randomBelow(random, held.length)]!;
    const { receipt } = job;
    const action = step === "delay" ? "release" : step;
    const options = {
      ...(step === "delay" && { delay_ms: HOUR_MS }),
      ...(step === "reject" && { reason: `bad ${name}` }),
      ...(step === "extend" && { lock_ms: 2 * HOUR_MS }),
    };
    // The first half uses the route for one job, and the second the route for many.
    const results =
      round < actions.length
        ? [await call("POST", `/queues/mail/jobs/${receipt}/${action}`, options)]
        : (
            await call<AcknowledgeReply>("POST", "/queues/mail/acknowledge", {
              acknowledgements: [{ receipt, action, ...options }],
            })
          ).results;
    expect(results).toEqual([{ receipt, ok: true, ...(step === "extend" && { lock_ms: 2 * HOUR_MS }) }]);
    if (step === "return") job.deliveries--;
    job.state = (
      {
        accept: "accepted",
        reject: "dead",
        release: "waiting",
        return: "waiting",
        delay: "delayed",
        extend: "in_flight",
      } as const
    )[step];
    await pass(100);

    for (const state of ["in_flight", "delayed"] as const) {
      const { jobs } = await get<OpenJobList>(`/queues/mail/jobs${state === "delayed" ? "?state=delayed" : ""}`);
      expect(new Set(jobs.map((row) => [nameOf(row), row.delivery_count, row.holder]))).toEqual(
        new Set(inState(state).map(([key, row]) => [key, row.deliveries, state === "delayed" ? null : row.holder])),
      );
    }
  }

  const { jobs: dead } = await get<DeadJobList>("/queues/mail/dead");
  expect(new Set(dead.map((row) => [nameOf(row.source), row.value, row.delivery_count, row.reason]))).toEqual(
    new Set(inState("dead").map(([name, { deliveries }]) => [name, name, deliveries, `bad ${name}`])),
  );
  expect((await get<DeadJobList>("/queues/mail/dead?max=1")).jobs).toEqual(dead.slice(0, 1));
  expect((await get<OpenJobList>("/queues/mail/jobs?state=delayed&max=1")).jobs).toHaveLength(1);
  const { workers } = await get<QueueWorkerList>("/queues/mail/workers");
  expect(Object.fromEntries(workers.map(({ worker, in_flight }) => [worker, in_flight]))).toEqual({
    "worker-0": inState("in_flight").filter(([, { holder }]) => holder === "worker-0").length,
    "worker-1": inState("in_flight").filter(([, { holder }]) => holder === "worker-1").length,
  });
  const counts = { in_flight: inState("in_flight").length, delayed: 2, accepted: 2, failed: 2, dead: 2, lag: 16 - 4 };
  expect(await get("/queues/mail")).toMatchObject({ queue: "mail", topics: ["jobs"], ...counts });
  expect((await get<QueueList>("/queues")).data).toMatchObject([
    { queue: "audit-mail", waiting: 16, in_flight: 0 },
    { queue: "mail", ...counts },
  ]);
  expect((await get<QueueList>("/queues?prefix=mail")).data).toMatchObject([{ queue: "mail" }]);

  const [topic, partition, offset] = inState("delayed")[1]![0].split(/[-@]/);
  await call("POST", `/queues/mail/delayed/${topic}/${partition}/${offset}/run`);
  expect((await get<OpenJobList>("/queues/mail/jobs?state=delayed")).jobs.map(nameOf)).toEqual([
    inState("delayed")[0]![0],
  ]);
  expect(await call("POST", "/queues/mail/purge")).toEqual({ purged: 16 - 4 });
  expect((await get<QueueList>("/queues")).data).toMatchObject([{ lag: 16 }, { lag: 0 }]);
});

test("QU21 a queue names its topic, and a bulk acknowledgement fails if any of its parts does", async () => {
  const { get, send, receive } = await withQueue([2]);
  const topicOf = async (queue: string) => (await send("POST", `/queues/${queue}/topic`)).json;
  expect([await topicOf("mail"), await topicOf("new")]).toEqual([{ topic: "jobs" }, { topic: "new" }]);
  expect(await get("/queues/new")).toMatchObject({ topics: ["new"] });
  const request = (queue: string, topic: string) => send("POST", `/queues/${queue}/topic?topic=${topic}`);
  expect([await request("mail", "jobs"), await request("mail", "new"), await request("audit", "jobs")]).toMatchObject([
    { json: { topic: "jobs" } },
    { status: 409 },
    { json: { topic: "jobs" } },
  ]);
  expect(await get("/queues/audit")).toMatchObject({ topics: ["jobs"] });
  const [first, second] = (await receive("max=2")).map(({ receipt }) => receipt);
  const acknowledge = (...pairs: [receipt: string | undefined, action: string][]) =>
    send("POST", "/queues/mail/acknowledge", {
      acknowledgements: pairs.map(([receipt, action]) => ({ receipt, action })),
    });
  expect((await acknowledge([first, "accept"])).status).toBe(200);
  expect(await acknowledge([first, "reject"])).toMatchObject({ status: 409, json: { side_effects: "none" } });
  expect(await acknowledge([second, "accept"], [first, "reject"])).toMatchObject({
    status: 409,
    json: {
      side_effects: "possible",
      results: [
        { receipt: second, ok: true },
        { receipt: first, ok: false },
      ],
    },
  });
  expect(await get("/queues/mail")).toMatchObject({ accepted: 2 });
});

test("GR8 a queue has caught up only when each of its jobs is accepted or dead", async () => {
  const { call, pass, receive, send, status } = await withQueue([2, 1]);
  const whyNot = async () => (await send<Problem>("GET", "/groups/mail/caught-up?wait=0")).json.detail;
  const settle = (job: Job | undefined, action: string) => call("POST", `/queues/mail/jobs/${job!.receipt}/${action}`);
  expect(await whyNot()).toMatch(/jobs-0 has 2 waiting.*jobs-1 has 1 waiting/);
  const jobs: Job[] = [];
  while (jobs.length < 3) jobs.push(...(await receive("max=3")));
  await settle(jobs[0], "accept");
  await settle(jobs[1], "reject");
  expect(await whyNot()).toContain("1 in flight");
  await settle(jobs[2], "release?delay_ms=1000&reason=busy");
  expect(await whyNot()).toContain("1 delayed (last error: busy)");
  await pass(1_000);
  await settle((await receive("max=1"))[0], "accept");
  const paths = ["mail/caught-up?wait=5s", "audit-mail/caught-up?wait=0", "mail/caught-up?wait=0&topics=mail.dead"];
  const statuses: number[] = [];
  for (const path of [...paths, "mail/ready?wait=0"]) statuses.push(await status("GET", `/groups/${path}`));
  expect(statuses).toEqual([200, 409, 409, 422]);
});

test("a dead job returns at its own offset or as a copy, or is discarded", async () => {
  const { call, get, pass, receive, status } = await withQueue([5]);
  const acknowledgements = (await receive("max=5")).map(({ receipt }) => ({ receipt, action: "reject" }));
  await call("POST", "/queues/mail/acknowledge", { acknowledgements });
  await pass(200);
  const { jobs: dead } = await get<DeadJobList>("/queues/mail/dead");
  const urlOf = (offset: number) => {
    const letter = dead.find(({ source }) => source.offset === offset)!;
    return `/queues/mail/dead/${letter.partition}/${letter.offset}`;
  };
  const next = async () => (await receive("max=5")).map(({ offset, value }) => [offset, value]);

  await call("POST", `${urlOf(3)}/retry`);
  expect(await next()).toEqual([[3, "jobs-0@3"]]);
  await call("POST", `${urlOf(2)}/retry?mode=copy`);
  expect(await next()).toEqual([[5, "jobs-0@2"]]);
  expect(await status("DELETE", urlOf(4))).toBe(204);
  expect(await call("POST", "/queues/mail/redrive?max=1&mode=copy")).toEqual({
    redriven: 1,
    remaining: 1,
    skipped: [],
  });
  expect(await next()).toEqual([[6, "jobs-0@0"]]);
  expect(await call("POST", "/queues/mail/redrive")).toEqual({ redriven: 1, remaining: 0, skipped: [] });
  expect(await next()).toEqual([[1, "jobs-0@1"]]);
  expect(await get("/queues/mail/dead")).toEqual({ jobs: [] });
  expect(await get("/actions?action=redrive-queue")).toMatchObject({
    data: [{ changes: [{ name: "mail", before: "1", after: "0" }] }, { changes: [{ before: "2", after: "1" }] }],
  });
});

test("settings change, misplaced options are rejected, and a missing dead-letter topic is reported", async () => {
  const { call, get, send, status, receive } = await withQueue([3]);
  const [job, ...others] = await receive("value_format=base64");
  expect([job, others]).toMatchObject([{ offset: 0, value: btoa('"jobs-0@0"'), lock_ms: 60_000 }, []]);
  const { receipt } = job!;
  const acknowledgements = [
    { receipt, action: "release", delay_ms: 5, reason: "later" },
    { receipt, action: "reject", reason: "never", delay_ms: 5 },
  ];
  expect((await send<Problem>("POST", "/queues/mail/acknowledge", { acknowledgements })).json.errors).toEqual([
    { pointer: "/acknowledgements/1/delay_ms", detail: "does not apply to reject" },
  ]);
  const release = `/queues/mail/jobs/${receipt}/release`;
  expect(await status("POST", `${release}?delay_ms=5`, { delay_ms: 6 })).toBe(422);
  await call("POST", `${release}?reason=busy`, { delay_ms: HOUR_MS });
  const { settings, ...queue } = await get<QueueDetail>("/queues/mail");
  expect(queue).toMatchObject({ delayed: 1, last_error: { offset: 0, reason: "busy" } });
  expect(queue).not.toHaveProperty("dead_letter_error");

  const change = { paused: true, max_deliveries: 4 };
  expect((await call<QueueDetail>("PATCH", "/queues/mail", change)).settings).toEqual({ ...settings, ...change });
  expect(await status("PUT", "/queues/mail", { paused: false })).toBe(200);
  await call("DELETE", `/topics/${settings.dead_letter_topic}`);
  expect((await get<QueueDetail>("/queues/mail")).dead_letter_error).toContain(settings.dead_letter_topic);
  expect(await status("DELETE", "/queues/mail")).toBe(204);
  expect(await status("DELETE", "/queues/mail")).toBe(404);
  expect(await status("DELETE", "/queues/mail?missing_ok=1")).toBe(204);
  expect((await get<QueueList>("/queues")).data).toMatchObject([{ queue: "audit-mail" }]);
});

test("QU22 QD10 a change does no more than its conditions allow, and a recreated queue has no dead jobs", async () => {
  const { call, get, pass, receive, send, status } = await withQueue([2, 2]);
  const [job] = await receive("max=1");
  await call("POST", `/queues/mail/jobs/${job!.receipt}/reject`);
  await pass(2_000);
  const stale = { "if-match": String((await send("GET", "/queues/mail")).headers["etag"]) };
  await call("PATCH", "/queues/mail", { max_deliveries: 3 }, stale);
  expect([
    await status("PATCH", "/queues/mail", { max_deliveries: 4 }, stale),
    await status("PUT", "/queues/mail", { max_deliveries: 4 }, { "if-none-match": "*" }),
    await status("POST", "/queues/mail/purge?max_open=2"),
    await status("DELETE", "/queues/mail?max_open=2"),
    await status("DELETE", "/queues/mail?max_dead=0"),
  ]).toEqual([412, 412, 412, 412, 412]);
  expect(await get("/queues/mail")).toMatchObject({ lag: 3, dead: 1, settings: { max_deliveries: 3 } });
  expect(await call("POST", "/queues/mail/purge?max_open=3")).toEqual({ purged: 3 });
  await call("DELETE", "/queues/mail?max_open=0&max_dead=1");
  expect(await call("PUT", "/queues/mail", { topic: "jobs" }, { "if-none-match": "*" })).toMatchObject({ dead: 0 });
  expect(await get("/queues/mail/dead")).toEqual({ jobs: [] });
});
