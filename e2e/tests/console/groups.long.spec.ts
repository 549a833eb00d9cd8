import { Kafka, logLevel, type Consumer } from "kafkajs";
import { expect, numberIn, test, type Console } from "../../fixtures/browser/browser-cluster.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { heartbeatsOf } from "../../fixtures/workloads/consumer-heartbeats.ts";
import { startConsumer } from "../../fixtures/workloads/consumer-process.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

const kafkaOf = (ui: Console, clientId: string) =>
  new Kafka({
    clientId,
    brokers: ui.cluster.bootstrapServers.split(","),
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 100, maxRetryTime: 1_000, retries: 30 },
  });

interface Lag {
  readonly lag: number;
  readonly partitions: readonly {
    topic: string;
    partition: number;
    committed: number | null;
    end: number;
    lag: number;
  }[];
}

const lagOf = (ui: Console, group: string) => ui.cluster.json<Lag>(`/groups/${group}/lag`);

async function send(ui: Console, topic: string, count: number): Promise<void> {
  const producer = kafkaOf(ui, "filler").producer();
  await producer.connect();
  const messages = Array.from({ length: count }, (_, n) => ({ partition: n % 3, value: `value ${n}` }));
  await producer.send({ topic, acks: -1, messages });
  await producer.disconnect();
}

/** Starts a consumer that reads and commits. */
async function consume(ui: Console, topic: string, groupId: string, clientId: string): Promise<Consumer> {
  const consumer = kafkaOf(ui, clientId).consumer({
    groupId,
    sessionTimeout: 6_000,
    heartbeatInterval: 500,
    // kafkajs looks up the coordinator again after five failed fetches, which takes 30 s by default.
    maxWaitTimeInMs: 500,
  });
  const joined = new Promise<void>((resolve) => consumer.on(consumer.events.GROUP_JOIN, () => resolve()));
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({ autoCommitInterval: 200, eachMessage: async () => {} });
  await joined;
  return consumer;
}

test("the group page shows owners and lag through a member kill and a coordinator kill, and commits survive", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "lagging", { partitions: 3 });
  await send(ui, "lagging", 30);
  await ui.open("/groups");
  const first = await consume(ui, "lagging", "pair", "stayer");
  const second = await startConsumer({
    bootstrapServers: cluster.bootstrapServers,
    group: "pair",
    topic: "lagging",
    clientId: "leaver",
  });
  try {
    await expect(page.getByTestId("group-pair-members")).toHaveText("2");
    await expect(page.getByTestId("group-pair-state")).toHaveText("Stable");
    await expect(page.getByTestId("group-pair-topics")).toHaveText("lagging");
    await expect(page.getByTestId("group-pair-lag")).toHaveText("0");
    await page.getByTestId("group-pair").click();

    // Members and owners are those of Kafka's own DescribeGroups.
    const admin = kafkaOf(ui, "looker").admin();
    await admin.connect();
    const described = (await admin.describeGroups(["pair"])).groups[0]!;
    await expect(page.getByTestId("group-member")).toHaveCount(2);
    for (const member of described.members) {
      const shown = page.locator(`[data-testid=group-member][data-member-id="${member.memberId}"]`);
      await expect(shown.getByTestId("group-member-client")).toHaveText(member.clientId);
    }
    const owners = await Promise.all(
      [0, 1, 2].map((p) => page.getByTestId(`group-partition-lagging-${p}-owner`).getAttribute("data-member-id")),
    );
    expect(new Set(owners)).toEqual(new Set(described.members.map(({ memberId }) => memberId)));
    for (const p of [0, 1, 2])
      await expect(page.getByTestId(`ownership-lagging-${p}`)).toHaveAttribute("data-member", /^[12]$/);

    // While consumption is paused, the lag grows to exactly the number of records sent, and the time lag grows too.
    first.pause([{ topic: "lagging" }]);
    const generation = numberIn(await page.getByTestId("group-generation").textContent());
    await second.kill();
    await send(ui, "lagging", 60);
    await expect(page.getByTestId("group-member-count")).toHaveText("1 member");
    await expect(page.getByTestId("group-state")).toHaveText("Stable");
    await expect
      .poll(async () => numberIn(await page.getByTestId("group-generation").textContent()))
      .toBeGreaterThan(generation);
    await expect(page.getByTestId("rebalance-row").first()).toContainText(/1 member left/);
    const behind = await lagOf(ui, "pair");
    expect(behind.lag).toBeGreaterThan(0);
    await expect.poll(async () => numberIn(await page.getByTestId("group-lag").textContent())).toBe(behind.lag);
    for (const { partition, committed, end, lag } of behind.partitions) {
      await expect(page.getByTestId(`group-partition-lagging-${partition}-lag`)).toHaveAttribute(
        "data-lag",
        String(lag),
      );
      await expect(page.getByTestId(`group-partition-lagging-${partition}-end`)).toHaveText(String(end));
      await expect(page.getByTestId(`group-partition-lagging-${partition}-committed`)).toHaveText(
        committed === null ? "\u2013" : String(committed),
      );
    }
    await expect
      .poll(async () =>
        Number(await page.getByTestId("group-partition-lagging-0-lag-seconds").getAttribute("data-seconds")),
      )
      .toBeGreaterThan(0);
    first.resume([{ topic: "lagging" }]);
    await expect(page.getByTestId("group-lag")).toHaveText("0");
    await expect(page.getByTestId("group-verdict")).toHaveAttribute("data-level", "ok");

    // The coordinator's broker is killed from the page that the link leads to.
    const before = (await page.getByTestId("group-coordinator").textContent())!;
    const victim = Number(/\d+/.exec(before)![0]);
    await page.getByTestId("group-details").click();
    await page.getByTestId("group-coordinator").click();
    await ui.runProcessAction(`broker-${victim}`, "kill");
    await expect(page.getByTestId(`broker-${victim}-state`)).toHaveText("down");
    await page.getByTestId("nav-groups").click();
    await page.getByTestId("group-pair").click();
    await page.getByTestId("group-details").click();
    await expect(page.getByTestId("group-coordinator")).not.toHaveText(before);
    await expect(page.getByTestId("group-coordinator")).toHaveText(/broker \d/);
    await expect(page.getByTestId("group-coordinator-moved")).toBeVisible();
    await expect
      .poll(async () => (await lagOf(ui, "pair")).partitions.map(({ committed }) => committed))
      .toEqual([30, 30, 30]);
    for (const p of [0, 1, 2])
      await expect(page.getByTestId(`group-partition-lagging-${p}-committed`)).toHaveText("30");
    await send(ui, "lagging", 3);
    for (const p of [0, 1, 2])
      await expect(page.getByTestId(`group-partition-lagging-${p}-committed`)).toHaveText("31");
    await admin.disconnect();
    expect((await cluster.control(`/brokers/${victim}/restart`)).status).toBe(200);
    await waitFor(async () => (await cluster.json<{ brokers_active: number }>("/cluster")).brokers_active === 3, {
      what: "three brokers",
    });
  } finally {
    await first.disconnect();
    await second.kill();
  }
});

test("the reset dialog rejects an active group and applies exactly its dry run, and the group can be deleted", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "again", { partitions: 3 });
  await send(ui, "again", 30);
  const reader = await consume(ui, "again", "rereader", "reader");
  await ui.open("/groups/rereader");
  await expect(page.getByTestId("group-partition-again-2-committed")).toHaveText("10");
  await page.getByTestId("reset-offsets").click();
  await expect(page.getByTestId("reset-offsets-refused")).toContainText("rereader has 1 member");
  await expect(page.getByTestId("reset-offsets-confirm")).toBeDisabled();
  await reader.disconnect();
  await expect(page.getByTestId("reset-offsets-refused")).toBeHidden();

  await page.getByTestId("reset-offsets-to").selectOption("offset");
  await page.getByTestId("reset-offsets-value").fill("4");
  await page.getByTestId("reset-offsets-topic").selectOption("again");
  await page.getByTestId("reset-offsets-partitions").fill("0, 2");
  for (const p of [0, 2]) {
    await expect(page.getByTestId(`reset-again-${p}-before`)).toHaveText("10");
    await expect(page.getByTestId(`reset-again-${p}-after`)).toHaveText("4");
  }
  const committed = async () => (await lagOf(ui, "rereader")).partitions.map((partition) => partition.committed);
  expect(await committed(), "a dry run moves nothing").toEqual([10, 10, 10]);
  await page.getByTestId("reset-offsets-confirm").click();
  await expect(page.getByTestId("reset-offsets-dialog")).toBeHidden();
  expect(await committed()).toEqual([4, 10, 4]);
  const admin = kafkaOf(ui, "looker").admin();
  await admin.connect();
  const [offsets] = await admin.fetchOffsets({ groupId: "rereader", topics: ["again"] });
  const byPartition = offsets!.partitions.toSorted((a, b) => a.partition - b.partition);
  expect(byPartition.map(({ offset }) => offset)).toEqual(["4", "10", "4"]);
  for (const [p, text] of ["4", "10", "4"].entries())
    await expect(page.getByTestId(`group-partition-again-${p}-committed`)).toHaveText(text);
  // The problem list has nothing against a group that it never saw running, and the group's page is neutral.
  await expect(page.getByTestId("group-verdict")).toContainText("records are waiting on 2 partitions");
  await expect(page.getByTestId("group-lag")).toHaveText("12");
  await expect(page.getByTestId("group-verdict")).toHaveAttribute("data-level", "unknown");
  await page.getByTestId("nav-overview").click();
  const card = page.getByTestId("picture-consumers-group:rereader");
  await expect(card).toHaveAttribute("title", /lag of 12 offsets on 2 partitions/);
  await expect(card.getByTestId("picture-lag")).toHaveText("12");
  await card.getByRole("link").click();
  await expect(page).toHaveURL(/groups\/rereader/);
  await page.getByTestId("nav-groups").click();
  await expect(page.getByTestId("group-rereader-verdict")).toHaveAttribute(
    "title",
    /lag of 12 offsets on 2 partitions/,
  );

  // Deleting the unread records leaves no lag, but the group must not look healthy.
  expect((await ui.cluster.fetch("/topics/again/records", { method: "DELETE" })).ok).toBe(true);
  await expect(page.getByTestId("group-rereader-lag")).toHaveText("0");
  await expect(page.getByTestId("group-rereader-verdict")).toHaveText(/Lost records/);
  await expect(page.getByTestId("group-rereader-verdict")).toHaveAttribute("title", /lost up to 12 unread records/);
  expect(await (await ui.cluster.fetch("/metrics")).text()).toContain(
    'vitrine_consumer_lost_records{group="rereader",topic="again"} 12',
  );
  await page.getByTestId("problem-status").click();
  await expect(page.getByTestId("verdict")).toHaveAttribute("data-level", "critical");
  const loss = page.locator('[data-kind=records-lost][data-resource="group:rereader"]');
  await loss.getByTestId("problem-link").click();
  await expect(page.getByTestId("group-verdict")).toHaveAttribute("data-level", "critical");
  await expect(page.getByTestId("group-partition-again-0-verdict")).toHaveText("out of range");
  await loss.getByTestId("problem-dismiss").click();
  await expect(loss).toBeHidden();

  await ui.choose("group-menu", "delete-group");
  await page.getByTestId("delete-group-typed").fill("rereader");
  await page.getByTestId("delete-group-confirm").click();
  await expect(page.getByTestId("page-title")).toHaveText("Consumer groups");
  await expect(page.getByTestId("group-rereader")).toBeHidden();
  expect((await admin.listGroups()).groups.map(({ groupId }) => groupId)).not.toContain("rereader");
  await admin.disconnect();
});

test("a topic lists its groups and their lag, a missing group is explained, and the filter is in the URL", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  for (const topic of ["read-by-two", "read-by-one"]) await createTopic(cluster, topic, { partitions: 3 });
  await send(ui, "read-by-two", 12);
  const commit = async (group: string, topic: string, offset: number) =>
    expect(
      (await cluster.fetch(`/groups/${group}/offsets`, json("PUT", { [topic]: { 0: offset, 1: offset, 2: offset } })))
        .status,
    ).toBe(200);
  await commit("even", "read-by-two", 4);
  await commit("late", "read-by-two", 1);
  await commit("late", "read-by-one", 0);
  await ui.open("/topics/read-by-two?tab=groups");
  await expect(page.getByTestId("topic-group-even-lag")).toHaveText("0");
  await expect(page.getByTestId("topic-group-late-lag")).toHaveText("9");
  await page.getByTestId("nav-topics").click();
  await page.getByTestId("topic-search").fill("read-by");
  await expect(page.getByTestId("topic-read-by-two-groups")).toHaveText("2");
  await expect(page.getByTestId("topic-read-by-two-group-lag")).toHaveText("3");
  await expect(page.getByTestId("topic-read-by-one-groups")).toHaveText("1");

  await page.getByTestId("nav-groups").click();
  await page.getByTestId("group-search").fill("read-by-two");
  await page.getByTestId("group-filter-state").selectOption("Empty");
  await page.getByRole("columnheader", { name: "Group", exact: true }).getByRole("button").click();
  const rows = page.getByTestId("group-table").locator("[data-row]");
  await expect(rows).toHaveCount(2);
  await expect(rows.first()).toContainText("even");
  await page.reload();
  await ui.live();
  await expect(page.getByTestId("group-search")).toHaveValue("read-by-two");
  await expect(rows.first()).toContainText("even");
  await ui.open("/groups/not-there");
  await expect(page.getByTestId("no-group")).toContainText("Group not-there does not exist");
});

test("a consumer-protocol group shows each member's current, target and revoking partitions", async ({ ui }) => {
  const { page, cluster } = ui;
  const beat = await heartbeatsOf(cluster, { group: "movers", topic: "moving" });
  const joining = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["moving"], topicPartitions: [] };
  const first = await beat({ ...joining, memberId: "first" });
  await ui.open("/groups/movers");
  await expect(page.getByTestId("group-type")).toHaveText("type consumer");
  await expect(page.getByTestId("group-state")).toHaveText("Stable");
  let second = await beat({ ...joining, memberId: "second" });
  const member = (id: string) => page.locator(`[data-testid=group-member][data-member-id=${id}]`);
  const partitionsOf = (id: string) => member(id).getByTestId(/^ownership-moving-/);
  await expect(partitionsOf("first")).toHaveText([/^0/, /^1/, /^2/, /^3/]);
  await expect(member("second")).toContainText("No partitions");
  // The assignment is computed at most once a second, during a heartbeat.
  await expect(async () => {
    second = await beat({ memberId: "second", memberEpoch: second.memberEpoch });
    const revoking = member("first").getByTestId("group-member-revoking");
    await expect(revoking).toHaveText(/revoking moving \d, \d$/, { timeout: 500 });
  }).toPass({ timeout: 10_000 });
  await expect(member("second").getByTestId("group-member-awaited")).toHaveText(/waiting for moving \d, \d$/);
  await expect(page.locator("[data-testid^=ownership-moving-][data-next='2']")).toHaveCount(2);

  // The first member acknowledges the revocation, and the second gets those partitions with its next heartbeat.
  const { assignment } = await beat({ memberId: "first", memberEpoch: first.memberEpoch });
  await beat({ memberId: "first", memberEpoch: first.memberEpoch, topicPartitions: assignment!.topicPartitions });
  await page.evaluate(
    "globalThis.slid = []; const animate = Element.prototype.animate; Element.prototype.animate = function (...how) { if (this.dataset.slides) slid.push(this.dataset.slides); return animate.apply(this, how); }",
  );
  await beat({ memberId: "second", memberEpoch: second.memberEpoch });
  await expect(partitionsOf("second")).toHaveCount(2);
  const slid = (await page.evaluate("slid")) as string[];
  expect(new Set(slid).size).toBe(2);
  await expect(page.getByTestId("rebalance-row").first()).toContainText("1 member joined");
  for (const key of new Set(slid))
    await expect(page.getByTestId(`ownership-${key.replace("/", "-")}`)).toHaveAttribute(
      "title",
      /^Moved from member 1/,
    );
  await expect(page.getByTestId("group-member-awaited")).toHaveCount(0);
  for (const memberId of ["first", "second"]) await beat({ memberId, memberEpoch: -1 });
});

test("a name is not truncated while its table has room", async ({ ui }) => {
  const { page, cluster } = ui;
  const group = "recommendations-for-the-shop-window";
  await createTopic(cluster, "shown", { partitions: 1 });
  await cluster.fetch(`/groups/${group}/offsets`, json("PUT", { shown: { 0: 0 } }));
  // Other tests' groups could widen the other columns.
  await ui.open("/groups?q=shop-window");
  const name = page.locator(`[data-row="${group}"] [data-column]`).first();
  await expect(name).toHaveText(group);
  const cutBy = () =>
    name.evaluate((cell) => {
      const text = cell.ownerDocument.createRange();
      text.selectNodeContents(cell);
      return text.getBoundingClientRect().width - cell.clientWidth;
    });
  await expect.poll(cutBy).toBeLessThanOrEqual(1);
});

test("a record is skipped from its partition's row and from its details, while the consumer runs", async ({ ui }) => {
  const { page, cluster } = ui;
  await createTopic(cluster, "poisoned");
  const records = ["a", "poison", "b", "poison", "c"].map((value) => ({ value_text: value }));
  await cluster.fetch("/topics/poisoned/records", json("POST", records));
  const retry = { initialRetryTime: 100, maxRetryTime: 200, retries: 1_000 };
  const consumer = kafkaOf(ui, "picky").consumer({
    groupId: "picky",
    heartbeatInterval: 500,
    maxWaitTimeInMs: 200,
    retry,
  });
  await using _stop = { [Symbol.asyncDispose]: () => consumer.disconnect() };
  const processed: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topics: ["poisoned"], fromBeginning: true });
  await consumer.run({
    async eachMessage(delivery) {
      await delivery.heartbeat();
      if (String(delivery.message.value) === "poison") throw new Error("cannot parse");
      processed.push(String(delivery.message.value));
    },
  });
  const skip = async (offset: number) => {
    await expect(page.getByTestId("skip-dialog")).toContainText('"poison"');
    await page.getByTestId("skip-confirm").click();
    await expect(page.getByText(`Skipped offset ${offset} of poisoned-0.`)).toBeVisible();
  };
  await ui.open("/groups/picky");
  const committed = page.getByTestId("group-partition-poisoned-0-committed");
  await expect(committed).toHaveText("1");
  await page.getByTestId("group-partition-poisoned-0").getByTestId("partition-menu").click();
  await page.getByTestId("skip-partition-record").click();
  await skip(1);
  await expect(committed).toHaveText("3");

  await ui.open("/topics/poisoned?tab=messages&from=group:picky&record=0:4");
  await page.getByTestId("skip-record").click();
  await expect(page.getByTestId("skip-others")).toContainText("This also skips 1 record, at offset 3.");
  await page.keyboard.press("Escape");
  await page.getByTestId("record-before").click();
  await expect(page.getByTestId("record-offset")).toHaveText("3");
  await page.getByTestId("skip-record").click();
  await skip(3);
  await expect.poll(() => processed).toEqual(["a", "b", "c"]);
});

test("the user chooses the partition to skip in when a crash loop holds up several", async ({ ui, page }) => {
  await createTopic(ui.cluster, "starved", { partitions: 2 });
  const kafka = kafkaOf(ui, "crasher");
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({
    topic: "starved",
    messages: ["good", "poison"].map((value, partition) => ({ value, partition })),
  });
  await producer.disconnect();
  await ui.open("/groups/crashing");
  const button = page.getByRole("button", { name: "Skip record" });
  while (!(await button.isVisible())) {
    const consumer = kafka.consumer({ groupId: "crashing", maxWaitTimeInMs: 500 });
    await consumer.subscribe({ topic: "starved", fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage: async () => {} });
    await consumer.disconnect();
  }
  await expect(page.getByTestId("problem-next-step")).toContainText("any partition with a lag");
  await button.click();
  await expect(page.getByTestId("skip-confirm")).toBeDisabled();
  await page.getByRole("radio", { name: "starved-1" }).check();
  await expect(page.getByTestId("skip-dialog")).toContainText('"poison"');
  await page.getByTestId("skip-confirm").click();
  await expect(page.getByText("Skipped offset 0 of starved-1. crashing has no more records")).toBeVisible();
});

test('the group ".." has a page that survives a reload, and explains why it cannot be changed there', async ({
  ui,
}) => {
  const { page } = ui;
  await createTopic(ui.cluster, "dots");
  const admin = kafkaOf(ui, "dots").admin();
  await admin.connect();
  await admin.setOffsets({ groupId: "..", topic: "dots", partitions: [{ partition: 0, offset: "0" }] });
  await admin.disconnect();
  await ui.open("/groups");
  await page.locator('[data-row=".."]').click();
  await expect(page).toHaveURL(/\/groups\/\.{4}$/);
  await page.reload();
  await expect(page.getByTestId("group-unreachable")).toContainText('The name ".." cannot be part of a URL');
  await expect(page.getByTestId("reset-offsets")).toHaveAttribute("aria-description", /cannot be part of a URL/);
});
