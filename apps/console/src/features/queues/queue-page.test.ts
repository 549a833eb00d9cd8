import type { QueueDetail } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, alice, ATTACHED, problem, problemsView, scrambled } from "../../../test/fixtures.ts";
import { failure, type Setup, show, showHook } from "../../../test/page.ts";
import { useQueueRequirements } from "./queue-access.ts";
import { QueueLinks, ShareGroupRedirect } from "./queue-links.tsx";
import { QueuePage } from "./queue-page.tsx";
import { QueuesPage } from "./queues-page.tsx";
import { useQueueCommands } from "./use-queue-commands.ts";

/** Each count starts with its own digit, and ends with `n`. */
const counts = (n: number) => ({
  waiting: 10 + n,
  in_flight: 20 + n,
  delayed: 30 + n,
  lost: 40 + n,
  oldest_age_ms: (50 + n) * 1_000,
  lag: 60 + n,
  accepted: 70 + n,
  failed: 80 + n,
  failed_attempts: 90 + n,
});
const mail: QueueDetail = {
  queue: "mail",
  topics: ["emails", "texts"],
  paused: false,
  ...counts(5),
  dead: 3,
  last_error: { topic: "texts", partition: 1, offset: 8, time_ms: ago(9), reason: "bounced" },
  settings: {
    lock_ms: 30_000,
    max_deliveries: 4,
    max_in_flight: 200,
    backoff_ms: 1_500,
    backoff_max_ms: 120_000,
    dead_letter_topic: "mail.dead",
    paused: false,
  },
  partitions: [1, 2].map((partition) => ({
    topic: "emails",
    partition,
    start_offset: 100 + partition,
    ...counts(partition),
  })),
  members: [],
};
const deadJob = (n: number) => ({
  partition: 0,
  offset: 40 + n,
  timestamp: ago(60 - n),
  key: `k${n}`,
  value: btoa(`job ${n}`),
  source: { topic: "emails", partition: n, offset: 10 + n },
  delivery_count: 4 + n,
  reason: `failure ${n}`,
});
const showQueue = (tab: string, { http, ...setup }: Setup = {}, detail = mail) =>
  show(h(QueuePage), {
    url: `/queues/mail?tab=${tab}`,
    route: "/queues/$queue",
    http: { "GET /queues/mail": detail, "GET /queues/mail/dead": { jobs: [deadJob(1), deadJob(2)] }, ...http },
    ...setup,
  });

test("each count and setting has its own label, for the queue and for each partition", async () => {
  const problems = problemsView(
    problem("queue-stalled", ["queue", "other"]),
    problem("attempts-failing", ["queue", "mail"]),
  );
  const page = await showQueue("partitions", { views: { problems } });
  expect(page.figures()).toEqual({
    Waiting: "15",
    "In flight": "25",
    Delayed: "35",
    Dead: "3",
    Lost: "45",
    Oldest: "55 s",
    Lag: "65",
    Accepted: "75",
    "Failed jobs": "85",
    "Failed attempts": "95",
    "Lock duration": "30 s",
    "Delivery limit": "4",
    "Retry backoff": "1500 ms",
    "Maximum backoff": "2 min",
    "In-flight limit": "200",
  });
  expect(page.table("queue-partitions")).toEqual([
    "Partition | Start offset | Waiting | In flight | Delayed | Lost | Oldest | Lag | Accepted | Failed jobs",
    "emails-1 | 101 | 11 | 21 | 31 | 41 | 51 s | 61 | 71 | 81",
    "emails-2 | 102 | 12 | 22 | 32 | 42 | 52 s | 62 | 72 | 82",
  ]);
  expect(page.texts(/^(queue-stalled|attempts-failing|queue-last-error)$/)).toEqual([
    "attempts-failing of mail. Repair mail.",
    "Last error: bounced texts-1 at offset 8, 2026-06-15 11:59:51.000",
  ]);
  expect(page.text("queue-dead-notice")).toMatch(/3 dead jobs.*11.* failed after 5 deliveries: failure 1$/);
  page.respond({ "GET /queues/mail": { ...mail, ...counts(7) } });
  await page.pass(2_000);
  expect(page.texts("chart-summary")).toEqual([
    "Samples of 2 s: waiting between 15 and 17; in flight between 25 and 27; delayed between " +
      "35 and 37; dead steady at 3.",
    "Samples of 2 s: oldest waiting job between 55 s and 57 s.",
  ]);
});

test("the tabs list the jobs of their own state, and the workers", async () => {
  const job = (n: number, holder: string | null) => ({
    topic: "emails",
    partition: n,
    offset: 10 + n,
    delivery_count: 4 + n,
    holder,
    until_ms: ago(-20 - n),
  });
  const http = {
    "GET /queues/mail/jobs?state=in_flight&max=100": { jobs: [job(1, "m-2"), job(2, "curl")] },
    "GET /queues/mail/jobs?state=delayed&max=100": { jobs: [job(3, null), job(4, null)] },
    "GET /queues/mail/workers": { workers: [{ worker: "curl", in_flight: 6 }] },
  };
  const members = [1, 2].map((n) => ({ member_id: `m-${n}`, client_id: `java${n}`, host: `h${n}` }));
  const page = await showQueue("", { http }, { ...mail, members });
  expect(page.table("job-table").slice(1)).toEqual([
    "emails -1 @ 11 | java2 (m-2) | 5 | 12:00:21 | 21 s",
    "emails -2 @ 12 | curl | 6 | 12:00:22 | 22 s",
  ]);
  await page.click("tab-delayed");
  await page.click(page.all("run-job")[1]!);
  expect(page.writes.flat()).toEqual(["POST /queues/mail/delayed/emails/4/14/run"]);
  await page.click("tab-workers");
  expect([page.table("queue-workers")[1], page.table("queue-members")[2]]).toEqual(["curl | 6", "java2 | h2 | m-2"]);
  expect(page.texts(/^queue-curl-(add|receive)$/).join()).toMatch(/topics\/emails\/values.*queues\/mail\/receive/);
  await page.click("purge-queue");
  expect(page.disabledReason("purge-queue-confirm")).toMatch(/^mail has 2 Kafka share consumers/);
});

test("a dead job is retried, copied or discarded by the position of its dead letter", async () => {
  const page = await showQueue("dead", {
    http: {
      "POST /queues/mail/dead/0/42/retry?mode=copy": {},
      "POST /queues/mail/dead/0/42/retry": failure(409, "gone", "job-needs-copy"),
    },
  });
  expect(page.table("dead-table").slice(1)).toEqual([
    "emails -1 @ 11 | failure 1 | job 1 | 5 | 11:59:01",
    "emails -2 @ 12 | failure 2 | job 2 | 6 | 11:59:02",
  ]);
  await page.click(page.all("dead-row")[1]!);
  expect(page.figures("dead-drawer")).toEqual({
    Reason: "failure 2",
    Deliveries: "6",
    "Failed at": "2026-06-15 11:59:02.000",
    Key: "k2",
    "Source record": "emails-2 @ 12",
    "Dead letter": "mail.dead-0 @ 42",
  });
  for (const button of ["Retry", "Retry as a copy", "dead-row", "Discard", "Confirm discard"]) await page.click(button);
  expect(page.writes.flat()).toEqual([
    "POST /queues/mail/dead/0/42/retry",
    "POST /queues/mail/dead/0/42/retry?mode=copy",
    "DELETE /queues/mail/dead/0/41",
  ]);
});

test("each action sends its own request", async () => {
  const http = {
    "PATCH /queues/mail": mail,
    "POST /queues/mail/purge": { purged: 9 },
    "POST /queues/mail/redrive": {
      redriven: 2,
      remaining: 7,
      skipped: [{ partition: 1, offset: 5, reason: "too large" }],
    },
    "DELETE /queues/mail": {},
  };
  const page = await showQueue("waiting", { http });
  for (const button of ["pause-queue", "queue-settings"]) await page.click(button);
  await page.fill("Maximum backoff", "5 min");
  for (const button of ["queue-settings-confirm", "redrive", "redrive-confirm"]) await page.click(button);
  expect(page.text("redrive-result")).toMatch(
    /^2 jobs redriven, 7 remaining\. 1 job skipped .* Partition 1, offset 5: too large$/,
  );
  for (const action of ["purge-queue", "delete-queue"]) {
    await page.click(action);
    await page.fill(`${action}-typed`, "mail");
    await page.click(`${action}-confirm`);
  }
  expect(page.writes).toEqual([
    ["PATCH /queues/mail", { paused: true }],
    ["PATCH /queues/mail", { backoff_max_ms: 300_000 }],
    ["POST /queues/mail/redrive?max=3"],
    ["POST /queues/mail/purge?max_open=65"],
    ["DELETE /queues/mail?max_open=65&max_dead=3"],
  ]);
});

test("each action requires its permissions on all of the queue's topics", async () => {
  const texts = async (detail: QueueDetail, http = {}) => {
    const { result } = await showHook(
      function useRequirements() {
        return useQueueRequirements(detail);
      },
      { http },
    );
    return Object.fromEntries(
      Object.entries(result()).map(([action, all]) => [
        action,
        [all]
          .flat()
          .map((one) => `${one.operation} ${one.name}`)
          .join(", "),
      ]),
    );
  };
  const copy = "READ mail, READ mail.dead, WRITE emails, WRITE texts";
  expect(await texts(mail)).toEqual({
    change: "ALTER_CONFIGS mail",
    purge: "READ mail, READ emails, READ texts",
    delete: "DELETE mail, ALTER_CONFIGS mail",
    listDead: "READ mail.dead",
    discard: "READ mail, READ mail.dead",
    copy,
    redrive: "READ mail, READ mail.dead, READ emails, READ texts",
  });
  const onKafka = { ...mail, partitions: mail.partitions.map((one) => ({ ...one, waiting: null })) };
  expect((await texts(onKafka, ATTACHED))["redrive"]).toBe(copy);
  const page = await showQueue("dead", { user: alice("ALTER_CONFIGS GROUP mail") });
  const buttons = ["redrive", "pause-queue", "queue-settings", "purge-queue", "delete-queue"];
  expect(buttons.filter((button) => page.disabledReason(button) === null)).toEqual(["pause-queue", "queue-settings"]);
});

const list = {
  next: null,
  data: [
    mail,
    { queue: "hidden", topics: [], paused: true, dead: 0, ...counts(0) },
    { ...mail, queue: "thumbs", topics: ["Images"] },
  ],
};

test("the list filters by queue or topic, and creates a queue under a name that is free", async () => {
  const page = await show(h(QueuesPage), { http: { "GET /queues": list } });
  expect(page.table("queue-table").slice(0, 3)).toEqual([
    "Queue | Topics | Waiting | In flight | Delayed | Failed attempts | Dead | Lost | Oldest | Lag",
    "hidden Paused | | – | – | – | – | 0 | – | – | –",
    "mail | emails, texts | 15 | 25 | 35 | 95 | 3 | 45 | 55 s | 65",
  ]);
  await page.fill("queue-search", "imag");
  expect([page.keys("queue-table"), page.text("queue-count")]).toEqual([["thumbs"], "1 of 3 queues"]);
  await page.click("create-queue");
  await page.fill("Name", "mail");
  expect(page.disabledReason("create-queue-confirm")).toBe("Queue mail already exists.");
  await page.fill("Name", "my jobs");
  expect(page.disabledReason("create-queue-confirm")).toMatch(/^Enter a topic/);
  for (const [label, value] of Object.entries({
    Name: " sms ",
    Topic: "texts",
    "Start from": "latest",
    "Delivery limit": "2",
  }))
    await page.fill(label, value);
  await page.click("create-queue-confirm");
  expect(page.writes).toEqual([["PUT /queues/sms", { topic: "texts", from: "latest", max_deliveries: 2 }]]);
});

test("each column of the list sorts by its own count", async () => {
  const columns = ["waiting", "in_flight", "dead", "lag"];
  const data = [0, 1, 2, 3].map((row) => ({
    ...mail,
    queue: `q${row}`,
    ...Object.fromEntries(columns.map((name, at) => [name, scrambled(row, at)])),
  }));
  const page = await show(h(QueuesPage), { http: { "GET /queues": { next: null, data } } });
  expect(await page.missorted("queue-table", columns)).toEqual([]);
});

test("other pages link to the queues of their topics, and the palette to each queue's dead jobs", async () => {
  const http = { "GET /queues": list };
  const page = await show(h(QueueLinks, { topics: ["texts", "other"] }), { http });
  expect(page.links()).toEqual(["/queues/mail"]);
  await page.update(h(ShareGroupRedirect, { group: "thumbs" }));
  expect(page.url).toBe("/queues/thumbs");
  const palette = await showHook(useQueueCommands, { http });
  await palette.page.run(() =>
    palette
      .result()
      .find(({ label }) => label === "Show the dead jobs of mail")!
      .run(),
  );
  expect(palette.page.url).toBe("/queues/mail?tab=dead");
});
