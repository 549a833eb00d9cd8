/** For each sampled page, the quantities that it shows twice. They must agree in every frame, whatever their value. */
import { sum } from "./books.ts";
import { allOf, equal, exact, found, implies, type Pair, rounded, sameText, textOf, total } from "./pairs.ts";
import type { Reading, Shown } from "./screen.ts";
import { BUSY_GROUP, IDLE_GROUP, PARTITIONS, PRODUCERS, TOPICS } from "./traffic.ts";

export interface SampledPage {
  readonly path: string;
  readonly pairs: (reading: Reading) => Pair[];
  /** The pairs that it shows in any state of the cluster. With fewer, its text is no longer understood. */
  readonly pairsMin: number;
}

const REPLICAS = 3;

/** A partition, as one row or picture shows it. */
interface Drawn {
  readonly hasLeader: boolean;
  readonly inSync: number;
}

const offlineIn = (partitions: readonly Drawn[]) => partitions.filter(({ hasLeader }) => !hasLeader).length;
const behindIn = (partitions: readonly Drawn[]) => partitions.filter(({ inSync }) => inSync < REPLICAS).length;
const isWell = (partitions: readonly Drawn[]) => offlineIn(partitions) + behindIn(partitions) === 0;

function topBar(reading: Reading, partitions: readonly Drawn[]): Pair[] {
  return implies("the status in the top bar", found(textOf(reading, "problem-status"), /^Healthy/), isWell(partitions));
}

/** What a sentence says about brokers, against their badges. */
function brokerStates(reading: Reading, quantity: string, text = ""): Pair[] {
  return [...text.matchAll(/[Bb]roker (\d) (?:is|has been) (down|stopped|frozen|isolated|fenced|starting)/g)].flatMap(
    ([, broker, state]) => sameText(quantity, state, textOf(reading, `broker-${broker}-state`)),
  );
}

/** A topic's partitions, from the chips in the brokers' cards: "orders Leader 0 3 In sync 1 2 payments ...". */
function chipsOf(reading: Reading, topic: (typeof TOPICS)[number]): Drawn[] {
  const rows = allOf(reading, /^picture-broker-\d+$/).map(({ text }) =>
    found(text, `${topic} (.*?)(?: (?:${TOPICS.join("|")}) |$)`),
  );
  const holders = (role: string, partition: number) =>
    rows.filter((row) => found(row, `${role}((?: \\d+)+)`)?.split(" ").includes(String(partition))).length;
  return Array.from({ length: PARTITIONS[topic] }, (_, partition) => ({
    hasLeader: holders("Leader", partition) > 0,
    inSync: holders("Leader", partition) + holders("In sync", partition),
  }));
}

function overviewHealth(reading: Reading): Pair[] {
  const [title, verdict] = [textOf(reading, "verdict-title"), textOf(reading, "verdict-detail")];
  const partitions = TOPICS.flatMap((topic) => chipsOf(reading, topic));
  const problems = allOf(reading, /^problem-title$/).map(({ text }) => text);
  const statedProblems = found(title, /^(\d+) problem/) ?? found(verdict, /state of (\d+) component/) ?? 0;
  const counted = (state: string) => exact(found(verdict, `(\\d+) partitions? (?:is|are) ${state}`));
  const charted = (state: string) => exact(found(textOf(reading, "chart-trouble"), `${state} (\\d+)`))?.value;
  const isCharted = (state: string, own: number) => (charted(state) ?? own) >= own;
  return [
    ...sameText("the status in the top bar", textOf(reading, "problem-status"), title),
    ...equal("the number of problems", exact(statedProblems), exact(problems.length)),
    ...implies("the verdict", found(verdict, /fully replicated/), isWell(partitions) && !charted("under-replicated")),
    ...implies("the verdict", found(verdict, /Writable/), offlineIn(partitions) === 0 && !charted("offline")),
    ...equal("offline partitions", counted("offline"), exact(offlineIn(partitions))),
    ...equal("under-replicated partitions", counted("under-replicated"), exact(behindIn(partitions))),
    ...implies(
      "the chart of partitions",
      textOf(reading, "chart-trouble"),
      isCharted("offline", offlineIn(partitions)) && isCharted("under-replicated", behindIn(partitions)),
    ),
    ...brokerStates(reading, "a broker's state", verdict),
    ...brokerStates(reading, "a broker's problem", problems.join(". ")),
    ...TOPICS.flatMap((topic) => {
      const [card, own] = [textOf(reading, `picture-topic-${topic}`), chipsOf(reading, topic)];
      const fewest = Math.min(...own.map(({ inSync }) => inSync));
      return [
        ...equal("a topic's offline partitions", exact(found(card, /(\d+) \w+ offline/) ?? 0), exact(offlineIn(own))),
        ...equal("a topic's ISR", exact(found(card, /ISR (\d)/)), exact(fewest)),
      ];
    }),
  ];
}

function overviewTraffic(reading: Reading): Pair[] {
  const rateIn = (id: string) => rounded(found(textOf(reading, id), /([\d,.]+)(?: records| offsets)?\/s/));
  const topicRate = (topic: string) => rateIn(`picture-topic-${topic}`);
  const producerRates = (topic: string) =>
    PRODUCERS.filter((one) => one.topic === topic)
      .map(({ name }) => `picture-producers-producer:${name}`)
      .filter((id) => textOf(reading, id) !== undefined)
      .map(rateIn);
  const all = total(TOPICS.map(topicRate));
  return [
    ...TOPICS.flatMap((topic) =>
      equal("a topic's rate and its producers'", topicRate(topic), total(producerRates(topic))),
    ),
    ...equal("a topic's rate and its producers'", all, rateIn("picture-producers-producer:")),
    ...equal("the cluster's rate", all, rounded(found(textOf(reading, "chart-records"), / in (\S+)/))),
    ...[BUSY_GROUP, IDLE_GROUP].flatMap((group) =>
      equal(
        "a group's lag",
        rounded(found(textOf(reading, `picture-consumers-group:${group}`), /lag (\S+)/)),
        rounded(found(textOf(reading, "chart-consumer-lag"), `${group} (\\S+)`)),
      ),
    ),
  ];
}

/** A row of a table of partitions. */
function rowOf({ cells }: Shown): Drawn {
  return { hasLeader: /^\d+$/.test(cells["Leader"] ?? ""), inSync: exact(cells["ISR"])?.value ?? Number.NaN };
}

function isrCells(rows: readonly Shown[]): Pair[] {
  return rows.flatMap(({ cells }) =>
    equal("a partition's ISR", exact(cells["ISR"]), exact(cells["Replicas"]?.match(/leader|in sync/g)?.length ?? 0)),
  );
}

function liveMap(reading: Reading): Pair[] {
  const rows = allOf(reading, /^lane-/);
  const headline = textOf(reading, "live-map-headline");
  const stated = (pattern: RegExp) => (headline === undefined ? null : exact(found(headline, pattern) ?? 0));
  const offlineReplicas = sum(rows.map(({ cells }) => cells["Replicas"]?.match(/offline/g)?.length ?? 0));
  return [
    ...topBar(reading, rows.map(rowOf)),
    ...isrCells(rows),
    ...equal("offline partitions", stated(/(\d+) partitions? ha\w+ no leader/), exact(offlineIn(rows.map(rowOf)))),
    ...equal("offline replicas", stated(/(\d+) of \d+ replicas \w+ offline/), exact(offlineReplicas)),
    ...allOf(reading, /^map-broker-\d+-leads$/).flatMap(({ id, text }) =>
      equal(
        "a broker's leaders",
        exact(text),
        exact(rows.filter(({ cells }) => cells["Leader"] === found(id, /\d+/)).length),
      ),
    ),
  ];
}

function topicHeadline(reading: Reading, partitions: readonly Drawn[]): Pair[] {
  if (partitions.length < PARTITIONS.orders) return [];
  const title = textOf(reading, "topic-isr-state");
  const offline = exact(offlineIn(partitions));
  return [
    ...topBar(reading, partitions),
    ...implies("a topic's health", found(title, /All replicas in sync/), isWell(partitions)),
    ...equal("offline partitions", title === undefined ? null : exact(found(title, /(\d+) \w+ offline/) ?? 0), offline),
    ...equal("offline partitions", exact(textOf(reading, "leaderless") ?? 0), offline),
    ...equal("under-replicated partitions", exact(found(title, /(\d+) \w+ under-repl/)), exact(behindIn(partitions))),
  ];
}

function topicTable(reading: Reading): Pair[] {
  const rows = allOf(reading, /^partition-\d+$/);
  const column = (header: string, read: typeof rounded) => total(rows.map(({ cells }) => read(cells[header])));
  const rateHeader = Object.keys(rows[0]?.cells ?? {}).find((header) => header.endsWith("/ s")) ?? "";
  return [
    ...topicHeadline(reading, rows.map(rowOf)),
    ...isrCells(rows),
    ...equal("a topic's rate", rounded(textOf(reading, "topic-in-msgs")), column(rateHeader, rounded)),
    ...equal("a topic's size", rounded(textOf(reading, "topic-size")), column("Size", rounded)),
    // No record is deleted, so every log starts at 0.
    ...equal("a topic's offsets", exact(textOf(reading, "topic-records")), column("High watermark", exact)),
  ];
}

function topicPictures(reading: Reading): Pair[] {
  const pictures = allOf(reading, /^log-\d+$/);
  const partitions = pictures.map(({ text }): Drawn => {
    const inSync = exact(found(text, /(\d) of 3 replicas in sync/));
    return { hasLeader: inSync !== null, inSync: inSync?.value ?? 0 };
  });
  return [
    ...topicHeadline(reading, partitions),
    ...pictures.flatMap(({ id, text }, at) => {
      const rows = allOf(reading, new RegExp(`^${id}-replica-`)).map((row) => row.text);
      const followers = rows.filter((row) => row.includes("In-sync follower"));
      const notInSync = rows.filter((row) => /Out of sync|In ISR, silent .*(down|frozen)/.test(row)).length;
      const { hasLeader, inSync } = partitions[at]!;
      const isBorneOut = !followers.some((row) => /down|frozen/.test(row)) && inSync <= REPLICAS - notInSync;
      const [committed, lag] = [
        found(text, `${IDLE_GROUP} .*?At offset (\\S+)`),
        found(text, `${IDLE_GROUP} .*?lag (\\S+)`),
      ];
      return [
        ...implies("a partition's ISR", hasLeader ? `${inSync} in sync` : "offline", isBorneOut),
        ...equal("a reader's lag", total([exact(committed), rounded(lag)]), exact(found(text, /High watermark (\S+)/))),
      ];
    }),
  ];
}

function groupPage(reading: Reading): Pair[] {
  const rows = allOf(reading, /^group-partition-orders-\d+$/).map(({ cells }) => cells);
  const lag = exact(textOf(reading, "group-lag"));
  const headline = textOf(reading, "group-verdict") ?? "";
  const lastCommit = found(textOf(reading, "group-commit"), /just now|.+ ago/);
  const legend = (id: string, label: string) => found(textOf(reading, id), `${label} (.+)`);
  return [
    ...equal("a group's lag and its partitions'", lag, total(rows.map((cells) => exact(cells["Lag"])))),
    ...sameText("a group's lag", textOf(reading, "group-lag"), legend("chart-group-lag", "all partitions")),
    ...[...headline.matchAll(/lag (?:of|is) ([\d,]+)/g)].flatMap(([, quoted]) =>
      equal("a group's lag", lag, exact(quoted)),
    ),
    ...sameText("a group's time lag", textOf(reading, "group-lag-seconds"), legend("chart-group-seconds", "record")),
    ...implies(
      "a group's last commit",
      lastCommit,
      rows.some((cells) => cells["Last commit"] === lastCommit),
    ),
    ...equal(
      "a group's members",
      exact(textOf(reading, "group-member-count")),
      exact(allOf(reading, /^group-member-client$/).length),
    ),
    // Without the group's coordinator, the total is unknown, and so must be each of its parts.
    ...rows.flatMap((cells) =>
      lag === null
        ? sameText("an unknown lag", textOf(reading, "group-lag"), cells["Lag"])
        : equal(
            "a partition's lag",
            total([exact(cells["Committed"]), exact(cells["Lag"])]),
            exact(cells["End offset"]),
          ),
    ),
  ];
}

function brokersPage(reading: Reading): Pair[] {
  const headline = textOf(reading, "brokers-verdict") ?? "";
  const states = allOf(reading, /^broker-\d+-state$/).map(({ text }) => text);
  const online = states.filter((state) => state === "online").length;
  return [
    ...brokerStates(reading, "a broker's state", headline),
    ...equal("the online brokers", exact(found(headline, /(\d) of \d brokers online/)), exact(online)),
    ...implies("the status in the top bar", found(textOf(reading, "problem-status"), /^Healthy/), online === REPLICAS),
    ...allOf(reading, /^broker-\d+$/).flatMap(({ text }) =>
      implies("a broker's leaders", found(text, /\b(down|frozen) for/), text.includes("Leaders 0")),
    ),
    ...[...headline.matchAll(/broker (\d) has been \w+ for (\d+ s)/g)].flatMap(([, broker, age]) =>
      sameText("the age of a broker's state", age, found(textOf(reading, `broker-${broker}`), / for (\d+ s)/)),
    ),
  ];
}

function dataFlow(reading: Reading): Pair[] {
  const rateIn = (id: string) => rounded(found(textOf(reading, id), /([\d,.]+)(?: records| offsets)?\/s/));
  const writes = allOf(reading, /^flow-edge-producer:.*>topic:orders$/);
  const hasProblems = /with problems|with a problem/.test(textOf(reading, "flow-count") ?? "");
  return [
    ...equal(
      "a topic's rate and its producers'",
      rateIn("flow-node-topic:orders"),
      total(writes.map(({ id }) => rateIn(id))),
    ),
    ...equal("the resources", exact(textOf(reading, "flow-count")), exact(allOf(reading, /^flow-node-/).length)),
    ...implies("the status in the top bar", found(textOf(reading, "problem-status"), /^Healthy/), !hasProblems),
  ];
}

export const SAMPLED_PAGES = {
  overview: { path: "", pairs: (reading) => [...overviewHealth(reading), ...overviewTraffic(reading)], pairsMin: 6 },
  liveMap: { path: "?view=map&as=table", pairs: liveMap, pairsMin: 10 },
  topicTable: { path: "/topics/orders?as=table", pairs: topicTable, pairsMin: 8 },
  topicPictures: { path: "/topics/orders", pairs: topicPictures, pairsMin: 6 },
  group: { path: `/groups/${BUSY_GROUP}`, pairs: groupPage, pairsMin: 7 },
  brokers: { path: "/brokers", pairs: brokersPage, pairsMin: 1 },
  dataFlow: { path: "/flow?problems=0", pairs: dataFlow, pairsMin: 1 },
} as const satisfies Record<string, SampledPage>;
