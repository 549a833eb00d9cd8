/** What each page of the console must say, according to the books. */
import { VERSION } from "@vitrine/core";
import { type Books, type GroupBook, ledBy, type Placement, type TopicBook, underReplicated } from "./books.ts";
import {
  ageOf,
  ago,
  between,
  bytes,
  type Claim,
  count,
  duration,
  either,
  maybe,
  type Part,
  REFRESH_MS,
  says,
  timeIn,
} from "./claims.ts";
import {
  coordinatorOf,
  fadingByteRate,
  fadingRate,
  failover,
  isRecent,
  lastWrite,
  oldestUnread,
  oldestWaitingJob,
  sizeOf,
  stateOf,
} from "./figures.ts";
import { HOUR_MS, KAFKA_WRITER, WRITER } from "./workload.ts";

/** A time after the next midnight has its date. */
const CLOCK_TIME = /(?:\d\d-\d\d )?[\d:]{8}/;
export const MAP_PATH = "?view=map&as=table";

export function overview(books: Books): Claim[] {
  const { brokers, topics, groups, downBroker, lastDeparture, placements, emails, openJobs } = books;
  const behind = underReplicated(placements);
  const online = brokers.filter((id) => id !== downBroker);
  const inSync = (topic: TopicBook) => Math.min(...topic.placements.map(({ isr }) => isr.length));
  const allBehind = says`under-replicated ${behind + underReplicated(books.internalPlacements)}
    under min ISR 0 offline 0`;
  return [
    ...heading(books),
    ...health(books),
    ...leadersAway(placements),
    says`Active controller: node ${new RegExp(online.join("|"))}`,
    ...(downBroker === null ? [maybe(allBehind)] : [failover(lastDeparture!), allBehind]),
    producers(books),
    ...topics.map((topic) => says`${topic.name} ${fadingRate([topic])}/s ISR ${inSync(topic)}/3`),
    ...brokers.map((id) => brokerCard(books, id)),
    says`emails lag ${openJobs}`,
    maybe(says`${between(0, emails.offsets)}/s`),
    ...groups.map((group) => says`${group.name} lag ${group.lag} ${groupHealth(books, group)}`),
    maybe(says`1 dot is about ${/[125]0* records?/}`),
    maybe(says`Max replica lag offsets ${downBroker === null ? 0 : /[\d,]+/}`),
    says`5 minutes 1 hour 1 day`,
    ...groups.map(({ name, lag }) => says`${name} ${lag}`),
    // Only the consumer of the orders and the queue's worker read. The console's own reads do not count.
    says`Records per second in ${fadingRate(topics)} out ${fadingRate([books.orders, emails])}`,
  ];
}

/** The Kafka producer is listed for a while after its last write. */
function producers({ topics, kafkaWrites }: Books): Claim {
  const rate = between(0, kafkaWrites.filter(isRecent).length);
  const kafka = kafkaWrites.length === 0 ? "" : either("", says` ${KAFKA_WRITER} ${rate} records/s`);
  return says`Producers${kafka} ${WRITER} (HTTP) ${fadingRate(topics)} records/s${kafka} Topics`;
}

function heading({ topics, placements, internalTopics, internalPlacements, brokers }: Books): Claim[] {
  return [
    says`Vitrine ${VERSION} , ${count(topics.length, "topic")}, ${count(placements.length, "partition")} , and
      ${count(internalTopics.size, "internal topic")} with ${count(internalPlacements.length, "partition")}`,
    says`Bootstrap servers ${new RegExp(brokers.map(() => String.raw`127\.0\.0\.1:\d+`).join(","))}`,
  ];
}

export const OUTAGE = "Injected outage: clients cannot connect to any broker";

/** Each claim extends to the next panel, so no other problem can be listed. */
function health({ brokers, placements, downBroker, lastDeparture, outage }: Books): Claim[] {
  const replicated = says`${brokers.length} brokers are online, ${placements.length} partitions are fully replicated`;
  const nextPanel = /(?= Cluster | Broker \d is in sync| \d+ partitions? \w+ not led)/;
  if (outage)
    return [
      says`Critical: 1 problem : ${OUTAGE}. All ${replicated} ${OUTAGE} for ${ageOf(outage)} ${/\D+?/}${nextPanel}`,
    ];
  if (downBroker === null) return [says`Healthy : all ${replicated}${nextPanel}`];
  const state = lastDeparture!.action === "kill" ? "down" : "stopped";
  return [
    says`Degraded: 1 problem : Writable; ${underReplicated(placements)} partitions are under-replicated because broker
      ${downBroker} is ${state}. Show topics Broker ${downBroker} is ${state} for ${ageOf(lastDeparture!)}
      Restart Open broker ${downBroker}${nextPanel}`,
  ];
}

function leadersAway(placements: readonly Placement[]): Claim[] {
  const preferred = placements.flatMap(({ leader, replicas: [first], isr }) =>
    leader !== first && isr.includes(first!) ? first! : [],
  );
  if (preferred.length === 0) return [];
  return [
    new Set(preferred).size === 1
      ? says`Broker ${preferred[0]!} is in sync, but does not lead ${preferred.length} of its preferred partitions.`
      : says`${preferred.length} partitions are not led by the preferred leader.`,
  ];
}

const roleOf = ({ leader, isr }: Placement, broker: number) =>
  broker === leader ? "Leader" : isr.includes(broker) ? "In sync" : "Offline";

function brokerCard(books: Books, broker: number): Claim {
  const rows = books.topics.map(({ name, placements }) => {
    const sets = ["Leader", "In sync", "Offline"].flatMap((role) => {
      const partitions = placements.flatMap((one, at) =>
        one.replicas.includes(broker) && roleOf(one, broker) === role ? at : [],
      );
      return partitions.length === 0 ? [] : [role, ...partitions];
    });
    return [name, sets.length === 0 ? "No replicas" : sets];
  });
  return says`Broker ${broker} ${stateOf(books, broker)} ${/\D*?/}${rows}`;
}

function groupHealth({ shipping, outage }: Books, group: GroupBook): RegExp {
  if (group !== shipping) return /[Ss]topped|No members/;
  return outage ? /keeping up|Caught up|[Ii]dle/ : /keeping up|Caught up/;
}

export function liveMap(books: Books): Claim[] {
  const { lastDeparture: last, placements } = books;
  return [
    ...heading(books),
    ...(last ? [says`${timeIn(last)} ${failover(last)}. No loss was detected`] : []),
    ...(books.discard ? [maybe(says`Writes with acks=0 or acks=1 were lost.`)] : []),
    books.downBroker === null
      ? says`All ${3 * placements.length} replicas are in sync`
      : says`${underReplicated(placements)} of ${3 * placements.length} replicas are offline`,
    says`${placements.length} partitions Records / s`,
    ...books.brokers.map((id) => says`Broker ${id} ${stateOf(books, id)} ${count(ledBy(placements, id), "leader")}`),
    ...books.groups.map(({ name, lag }) => says`${name} lag ${lag}`),
    ...books.topics.flatMap((topic) =>
      topic.logs.map((_, at) => says`${topic.name}-${partitionRow(books, topic, at)}`),
    ),
    says`Leader In sync Out of sync Offline Log High watermark`,
  ];
}

function partitionRow(books: Books, topic: TopicBook, partition: number): Claim {
  const placement = topic.placements[partition]!;
  const { leader, replicas, isr } = placement;
  const end = topic.logs[partition]!.length;
  const roles = replicas.map((id) => [id, roleOf(placement, id).toLowerCase()]);
  // A new leader does not know where an offline replica ends.
  const [most = 0, least = 0] = books.lastDeparture?.ends.map((ends) => end - ends.get(topic)![partition]!) ?? [];
  const lags = replicas
    .filter((id) => id !== leader)
    .map((id) => says`b${id} ${isr.includes(id) ? 0 : either("\u2013", between(least, most))}`);
  // KafkaJS does not report leader epochs.
  return says`${partition} ${leader} ${/\d+/} ${isr.length} of 3 ${roles} 0 ${end} ${end} ${lags}
    ${fadingRate([topic], partition)} ${sizeOf(books, topic, partition)}`;
}

function replication({ placements }: TopicBook): Part {
  return underReplicated(placements) === 0 ? "in sync" : [underReplicated(placements), "under-replicated"];
}

export function topicList(books: Books): Claim[] {
  const rows = books.topics.map((topic) => {
    const group = books.groups.find((one) => one.topic === topic);
    return says`${topic.name} ${topic.logs.length} 3 ${replication(topic)} ${fadingRate([topic])}
      ${fadingByteRate(topic)} ${ago(lastWrite(books, topic))} ${topic.offsets} ${sizeOf(books, topic)}
      ${group ? [1, Math.max(...group.lags)] : [0, "\u2013"]}
      ${topic === books.profiles ? "compacted" : "default"}`;
  });
  return [
    count(rows.length, "topic"),
    says`Show internal topics (${books.internalTopics.size})`,
    says`Records / s Bytes / s Last written Offsets Size`,
    ...rows,
  ];
}

function topicHealth(books: Books, { placements }: TopicBook): Claim {
  const behind = underReplicated(placements);
  if (behind === 0) return says`Healthy: All replicas in sync :`;
  const broker = books.downBroker!;
  return says`Degraded: ${count(behind, "partition")} under-replicated : Broker ${broker} is ${stateOf(books, broker)}.`;
}

/** On the Config tab of the compacted topic. */
export function compaction(books: Books): Claim[] {
  const lastRun = ago({ ...lastWrite(books, books.profiles), toMs: Date.now() });
  const reclaimed = bytes(1, books.profiles.offsets * 30);
  return [says`(dirty ratio) 0 % Last compaction ${lastRun} Space reclaimed ${reclaimed}`];
}

export function brokersHeadline(books: Books): Claim[] {
  const { brokers, downBroker, outage } = books;
  const online = says`${brokers.length - (downBroker === null ? 0 : 1)} of ${brokers.length} brokers online`;
  if (outage) return [says`Critical: ${online} : ${OUTAGE}`];
  if (downBroker === null) return [says`Healthy: ${online}`];
  return [says`Degraded: Broker ${downBroker} is ${stateOf(books, downBroker)} : ${online}`];
}

/** A topic's page, apart from its partitions. */
export function topicPage(books: Books, topic: TopicBook): Claim[] {
  const reader = books.groups.find((group) => group.topic === topic)?.name ?? "emails";
  const kafkaWriter = books.kafkaWrites.some((one) => one.topic === topic) ? either("", says` ${KAFKA_WRITER}`) : "";
  return [
    says`${topicHealth(books, topic)} ${count(topic.logs.length, "partition")}, replication factor 3 , min ISR 2
      Records / s ${fadingRate([topic])} ${fadingByteRate(topic)} , written ${ago(lastWrite(books, topic))}
      Size ${sizeOf(books, topic)} ${topic.offsets} offsets`,
    says`Upstream ${WRITER} (HTTP)${kafkaWriter} Downstream ${reader} Show data flow`,
    says`acks 0 1 all Write one`,
    ...leadersAway(topic.placements),
  ];
}

export function topicTable(books: Books, topic: TopicBook): Claim[] {
  return [...topicPage(books, topic), ...topic.logs.map((_, partition) => partitionRow(books, topic, partition))];
}

export function groupList(books: Books): Claim[] {
  const { shipping, idleGroups, outage } = books;
  const worst = ({ topic, lags }: GroupBook) => {
    const partitions = lags.flatMap((lag, at) => (lag === Math.max(...lags) ? at : []));
    return says`${topic.name}-${new RegExp(partitions.join("|"))} ${Math.max(...lags)}`;
  };
  return [
    count(books.groups.length, "group"),
    ...idleGroups.map(
      (group) => says`${group.name} Empty classic 0 ${group.topic.name} broker ${coordinatorOf(books, group).broker}
        ${group.lag} ${ageOf(oldestUnread(group))} ${worst(group)} ${groupHealth(books, group)}`,
    ),
    // The member's session expires during a long outage.
    says`shipping ${outage ? /Stable classic 1|Empty classic 0/ : "Stable classic 1"} orders
      broker ${coordinatorOf(books, shipping).broker} 0 0 s \u2013 ${groupHealth(books, shipping)}`,
  ];
}

/** For a group without members. Its topic has markers or is compacted, so its lag is not a number of records. */
export function groupPage(books: Books, group: GroupBook): Claim[] {
  const { topic, committed, lags, lag, lastCommit } = group;
  const { broker, partition } = coordinatorOf(books, group);
  const sinceStart = duration(0, Date.now() - books.startedMs);
  return [
    says`No problems: ${groupHealth(books, group)}`,
    maybe(says`on ${topic.logs.length === 1 ? `${topic.name}-0` : count(topic.logs.length, "partition")}`),
    maybe(says`last commit ${ago(lastCommit)}`),
    says`Lag in offsets ${lag} Time lag ${ageOf(oldestUnread(group))}`,
    maybe(says`Empty for ${ageOf(lastCommit)},`),
    says`0 members Unassigned ${topic.name} ${lags.map((_, at) => at)}`,
    says`Coordinator broker ${broker}`,
    maybe(says`moved ${sinceStart} ago`),
    // A group that never had members has no generation.
    says`__consumer_offsets-${partition} Generation \u2013`,
    says`Partitions ${lags.length} in 1 topic Last commit ${ago(lastCommit)}`,
    ...topic.logs.map(
      ({ length }, at) => says`${topic.name} ${at} ${ageOf(oldestUnread(group, at))} ${lags[at]!}
        ${groupHealth(books, group)} unassigned ${committed[at]!} ${length} ${between(0, committed[at]!)}
        ${ago(lastCommit)} ${topic.placements[at]!.leader}`,
    ),
    says`15 minutes 1 hour 1 day Consumer lag offsets, all partitions ${lag}
      Time lag oldest uncommitted record ${sinceStart}`,
    // The group's events.
    says`Rebalances ${/.*/}`,
  ];
}

export function queueList(books: Books): Claim[] {
  const { released, locked } = books.queue;
  return [
    count(1, "queue"),
    says`Waiting In flight Delayed Failed attempts Dead Lost Oldest Lag emails Paused emails ${books.waitingJobs}
      ${locked.length} ${released} ${released} 0 0 ${ageOf(oldestWaitingJob(books))} ${books.openJobs}`,
  ];
}

export function queuePage(books: Books): Claim[] {
  const { accepted, released, locked, lastError } = books.queue;
  const oldest = ageOf(oldestWaitingJob(books));
  const leftMs = (sinceMs: number) => sinceMs + HOUR_MS - Date.now();
  return [
    says`Waiting ${books.waitingJobs} In flight ${locked.length} Delayed ${released} Dead 0 Lost 0 Oldest ${oldest}
      Lag ${books.openJobs} Accepted ${accepted} Failed jobs 0 Failed attempts ${released}`,
    says`Last error: ${lastError.reason} emails-0 at offset ${lastError.offset}, ${/[\d-]{10}/} ${timeIn(lastError)}`,
    says`Lock duration 30 s Delivery limit 10 Retry backoff 1 s Maximum backoff 15 min In-flight limit 2000`,
    says`waiting ${books.waitingJobs} in flight ${locked.length} delayed ${released} dead 0
      Age oldest waiting job ${oldest}`,
    ...locked.map(
      ({ offset, fromMs, toMs }) =>
        says`emails -0 @ ${offset} mailer 1 ${CLOCK_TIME} ${duration(leftMs(fromMs), leftMs(toMs) + REFRESH_MS)}`,
    ),
  ];
}
