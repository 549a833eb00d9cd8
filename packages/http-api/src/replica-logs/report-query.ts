/** The query string of /replica-logs, which a gateway also passes on to the brokers. */
import { REPLICA_LOGS_PARTITIONS_MAX, REPLICA_LOGS_RECORDS_MAX } from "@vitrine/api";
import type { BatchRange, ReportQuery } from "@vitrine/operations";
import Type, { type Static } from "typebox";
import { querySchema, rejectParameter } from "../http/query.ts";

const LIMIT = 40;
const OUTLINE_ITEM = String.raw`\d{1,9}(:(\.\.\d{1,15}|\d{1,15}\.\.))?`;

export const ReplicaLogsQuery = querySchema({
  partitions: Type.String({
    pattern: "^\\d{1,9}(,\\d{1,9})*$",
    errorMessage: "must be comma-separated partition numbers",
    description: `at most ${REPLICA_LOGS_PARTITIONS_MAX}; default: the first ones`,
  }),
  outline: Type.String({
    pattern: `^(none|${OUTLINE_ITEM}(,${OUTLINE_ITEM})*)$`,
    errorMessage: "must be none, or a list such as 0,1:..120,2:88..",
    description:
      "the partitions whose records are described; default: all of `partitions`. `P` selects each replica's last " +
      "records, `P:..N` the last ones before offset N, and `P:N..` the first ones from N. `none` reads no records",
  }),
  limit: Type.Integer({
    minimum: 1,
    maximum: REPLICA_LOGS_RECORDS_MAX,
    description: `the most records and markers of one replica; default ${LIMIT}`,
  }),
});
export type ReplicaLogsQuery = Static<typeof ReplicaLogsQuery>;

export function reportQueryOf(
  partitions: readonly number[],
  { outline, limit = LIMIT }: ReplicaLogsQuery,
): ReportQuery {
  if (partitions.length > REPLICA_LOGS_PARTITIONS_MAX) {
    const detail = `names ${partitions.length} partitions, but the limit is ${REPLICA_LOGS_PARTITIONS_MAX}`;
    rejectParameter("?partitions", detail, "send several requests");
  }
  const outlines = new Map<number, BatchRange>();
  for (const item of outline === "none" ? [] : (outline?.split(",") ?? partitions.map(String))) {
    const [name, from = "", to = ""] = item.split(/:|\.\./);
    const partition = Number(name);
    if (!partitions.includes(partition))
      rejectParameter("?outline", `names partition ${partition}, which is not requested`, "add it to ?partitions");
    if (outlines.has(partition)) rejectParameter("?outline", `names partition ${partition} more than once`);
    outlines.set(partition, {
      from: Number(from),
      to: to === "" ? Number.MAX_SAFE_INTEGER : Number(to),
      limit,
      order: from === "" ? "newest" : "oldest",
    });
  }
  return { partitions, outlines };
}
