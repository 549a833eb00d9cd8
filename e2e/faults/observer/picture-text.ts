/** What a picture must say in words and figures, from its title to its last sentence. */
import type { Books, GroupBook, TopicBook } from "./books.ts";
import { type Claim, count, duration, type Part, says } from "./claims.ts";
import { isRecent, recentRecords, stateOf } from "./figures.ts";
import { type DrawnPicture, type DrawnRow, spanOf } from "./picture-reading.ts";
import { isInSync, offsetsText, type Replica } from "./replica-rows.ts";
import { KAFKA_WRITER, WRITER } from "./workload.ts";

const KEYS_LISTED = 6;
/** A sentence that teaches, and has no figure. */
const EXPLANATION = /[^\d.]+\./;
const ROLES = {
  leader: "Leader",
  "former-leader": "Former leader",
  "in-sync": "In-sync follower",
  "out-of-sync": "Out of sync",
} as const;
const BUTTONS = { online: "Break", down: "Restart", stopped: "Restart", isolated: "Rejoin" } as const;

/** One partition, as it is drawn and as it really is. */
export interface Partition {
  readonly books: Books;
  readonly topic: TopicBook;
  readonly partition: number;
  readonly replicas: readonly Replica[];
  readonly picture: DrawnPicture;
}

/**
 * Ticks, the sizes of ranges and the discarded offsets are taken from the drawing, which has already been compared with
 * the files and the books.
 */
export function pictureText(subject: Partition): Claim {
  const { books, topic, partition, replicas, picture } = subject;
  const inSync = replicas.filter(isInSync).length;
  const parts: Part[] = [
    says`Partition ${partition} ${inSync} of 3 replicas in sync`,
    ...keyList(subject),
    /(?:Show records )?Trace Offset/,
    ...picture.ticks.map(({ text }) => text),
    says`High watermark ${topic.logs[partition]!.length}`,
    ...replicas.flatMap((replica) => replicaText(subject, replica)),
    ...books.groups.filter((group) => group.topic === topic).map((group) => groupText(subject, group)),
    ...story(subject),
    ...discardStory(subject),
  ];
  // It extends to the next picture, the legend or whatever follows the view, so there can be no other sentence.
  return says`${parts}${/(?= Partition \d| Removed by compaction| Open transaction| Commit marker| \u2713|$)/}`;
}

const rowOf = ({ picture, partition }: Partition, kind: "replica" | "discarded", { broker }: Replica) =>
  picture.rows.find(({ data }) => data["testid"] === `log-${partition}-${kind}-${broker}`);

function keyList(subject: Partition): Part[] {
  const entries = subject.replicas.flatMap((replica) =>
    rowOf(subject, "replica", replica)!.cells.map((cell) => replica.stored!.entries.get(spanOf(cell).from)),
  );
  const keys = [...new Set(entries.flatMap((entry) => (entry?.kind === "record" ? entry.key : [])))];
  if (keys.length === 0 || keys.length > KEYS_LISTED) return [];
  return [keys.length === 1 ? "Key" : "Keys", ...keys.toSorted((a, b) => a.localeCompare(b))];
}

function replicaText(subject: Partition, replica: Replica): Part[] {
  const { broker, role, stored, divergesAt } = replica;
  const state = stateOf(subject.books, broker);
  const title = says`Broker ${broker} ${ROLES[role]}`;
  if (stored === null) return [title, BUTTONS[state], state, "Log unknown"];
  const behind = subject.topic.logs[subject.partition]!.length - stored.end;
  const parts: Part[] = [
    says`${title} Log end ${stored.end}. ${BUTTONS[state]}`,
    ...rowOf(subject, "replica", replica)!.ranges.flatMap(({ text }) => text || []),
    ...(divergesAt === null ? [] : [says`${count(stored.end - divergesAt, "record")} only here`]),
    ...(state === "online" ? [] : [state]),
    ...(divergesAt === null && behind > 0 ? [says`${behind} behind`] : []),
  ];
  const discarded = rowOf(subject, "discarded", replica);
  return [
    says`${parts}${writers(subject, replica)}`,
    ...(discarded ? [discardedText(subject, replica, discarded)] : []),
  ];
}

/** Only the isolation's records were acknowledged. Any others were in flight during a leader change, with acks=all. */
function isLost({ books: { discard }, topic, partition }: Partition, { broker }: Replica, row: DrawnRow): boolean {
  const isHere = discard?.broker === broker && discard.topic === topic && discard.partition === partition;
  return isHere && discard.offset === spanOf(row).from;
}

/** A truncation is shown for two minutes (PV11). */
const DISCARD_AGE = duration(0, 120_000);

function discardedText(subject: Partition, replica: Replica, row: DrawnRow): Claim {
  const { from, to } = spanOf(row);
  const label = isLost(subject, replica, row)
    ? says`Lost ${count(to - from, "record")}`
    : says`Discarded ${/(?:its copy of )?/}${to - from} ${/unacknowledged writes?|records?/}`;
  return says`${label} ${DISCARD_AGE} ago ${offsetsText(from, to)}`;
}

/** A producer is named for some seconds after its last write, and only beside a broker that accepts writes. */
function writers({ books, topic, partition }: Partition, { role }: Replica): Part {
  if (role !== "leader" && role !== "former-leader") return "";
  const hasKafka = books.kafkaWrites.some((one) => one.topic === topic && one.partition === partition && isRecent(one));
  const hasHttp = recentRecords([topic], partition).length > 0;
  const notes = [
    ...(hasHttp ? [`Producer ${WRITER} acks=all`] : []),
    ...(hasKafka ? [`Producer ${KAFKA_WRITER} acks=1`] : []),
    ...(hasHttp && hasKafka ? ["2 producers acks=1, all"] : []),
  ];
  return new RegExp([...notes.map((note) => ` ${note}`), ""].join("|"));
}

function groupText({ books, partition }: Partition, group: GroupBook): Claim {
  const lag = group.lags[partition]!;
  // The member's session expires during a long outage.
  const member = group !== books.shipping ? "no member" : books.outage ? /observer|no member|rebalancing/ : "observer";
  return says`${group.name} ${member} At offset ${group.committed[partition]!}.
    ${lag === 0 ? "caught up" : says`lag ${lag}`}`;
}

/** The sentence below the rows, about the most serious thing that has happened. */
function story(subject: Partition): Claim[] {
  const { replicas } = subject;
  const diverged = replicas.find(({ divergesAt }) => divergesAt !== null);
  if (diverged !== undefined)
    return [
      says`Broker ${diverged.broker} has ${count(diverged.stored!.end - diverged.divergesAt!, "record")} that the new
        leader never received, and will discard its copy when it rejoins. Writes with acks=0 or acks=1 are then
        lost; those with acks=all were never acknowledged.`,
    ];
  const outside = replicas.find((replica) => !isInSync(replica));
  if (outside !== undefined)
    return [says`The ISR, the set of in-sync replicas, does not include broker ${outside.broker}. ${EXPLANATION}`];
  return [];
}

/** A loss is told before any harmless truncation. */
function discardStory(subject: Partition): Claim[] {
  const truncated = subject.replicas.flatMap((replica) => {
    const row = rowOf(subject, "discarded", replica);
    return row === undefined ? [] : { replica, row };
  });
  const loss = truncated.find(({ replica, row }) => isLost(subject, replica, row));
  if (loss !== undefined) {
    const { from, to } = spanOf(loss.row);
    return [
      says`${DISCARD_AGE} ago, broker ${loss.replica.broker} discarded ${count(to - from, "record")} that the new leader did not have. A
        producer with acks=0 or acks=1 does not notice, so its writes are lost.`,
    ];
  }
  if (truncated.length === 0) return [];
  const brokers = new RegExp(truncated.map(({ replica }) => replica.broker).join("|"));
  return [
    says`${DISCARD_AGE} ago, broker ${brokers} discarded 1 record that the new leader did not
      have.${/(?: That is no loss[^\d.]+\.)?/}`,
  ];
}
