/** What the console of an attached cluster must say once the traffic has ended. A dash stands for an unknown value. */
import { sum } from "./books.ts";
import { ageOf, ago, between, bytes, type Claim, says } from "./claims.ts";
import { offsetsPartitionOf } from "./figures.ts";
import { BUSY_GROUP, IDLE_GROUP, PARTITIONS, TOPICS, type Traffic } from "./traffic.ts";

/** Without a test id, the claims cover the whole page. */
type PageClaims = readonly [path: string, claims: () => Claim[], testId?: string];

/** A record is smaller, even if it has a batch to itself. */
const RECORD_BYTES_MAX = 100;
const UNKNOWN = "\u2013";

export async function attachedPages(traffic: Traffic): Promise<PageClaims[]> {
  const [orders, offsets] = [await traffic.leadersOf("orders"), await traffic.leadersOf("__consumer_offsets")];
  const coordinator = (group: string) => offsets[offsetsPartitionOf(group, offsets.length)]!;
  const ends = traffic.ends.orders;
  const sinceStart = () => ({ fromMs: traffic.startedMs, toMs: Date.now() });
  const busyGroup = () => [
    says`No problems: Keeping up : 1 member commits records as they arrive Lag in offsets 0 Time lag 0 s`,
    ...ends.map(
      (end, at) => says`orders ${at} 0 s 0 keeping up 1 shipper ${end} ${end} ${between(0, end)} ${ago(sinceStart())}
        ${orders[at]!}`,
    ),
    says`Stable for ${ageOf(sinceStart())}, 1 member 1 shipper /127.0.0.1 ${/shipper-[\da-f-]+/}`,
    says`orders ${[...ends.keys()]}`,
    says`Coordinator broker ${coordinator(BUSY_GROUP)}`,
    says`__consumer_offsets-${offsetsPartitionOf(BUSY_GROUP, offsets.length)} Generation ${UNKNOWN}`,
    says`Partitions ${ends.length} in 1 topic Last commit ${ago(sinceStart())}`,
    says`15 minutes 1 hour 1 day Consumer lag offsets, all partitions 0 Time lag oldest uncommitted record 0 s`,
    says`An attached cluster does not report when members join or leave`,
  ];
  const longest = new RegExp(ends.flatMap((end, at) => (end === Math.max(...ends) ? at : [])).join("|"));
  const groupList = () => [
    says`2 groups`,
    says`${IDLE_GROUP} Empty classic 0 orders broker ${coordinator(IDLE_GROUP)} ${sum(ends)} ${ageOf(sinceStart())}
      orders-${longest} ${Math.max(...ends)} Stopped`,
    says`${BUSY_GROUP} Stable classic 1 orders broker ${coordinator(BUSY_GROUP)} 0 0 s ${UNKNOWN} Caught up`,
  ];
  const topicList = () => [
    says`2 topics Show internal topics (1)`,
    // Kafka reports offsets, which include transaction markers, and not records.
    says`Offsets / s Bytes / s`,
    ...TOPICS.map((topic) => {
      const count = sum(traffic.ends[topic]);
      return says`${topic} ${PARTITIONS[topic]} 3 in sync 0 0 B/s ${ago(sinceStart())} ${count}
        ${bytes(count, count * RECORD_BYTES_MAX)} ${topic === "orders" ? [2, Math.max(...ends)] : [0, UNKNOWN]}`;
    }),
  ];
  const partitions = sum(Object.values(PARTITIONS));
  return [
    [`/groups/${BUSY_GROUP}`, busyGroup],
    ["/groups", groupList],
    ["/topics", topicList],
    ["/clients", () => [says`The clients of this cluster are unknown`]],
    ["/topics/orders", () => [says`Upstream none known`], "flow-upstream"],
    ["", () => [says`Healthy : all 3 brokers are online, ${partitions} partitions are fully replicated`], "verdict"],
  ];
}
