import { type HeldPartition, transactionColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useLiveView, useRows, useTransactionsInfo } from "../../../live/selectors.ts";
import { useDelayedFlag } from "../../../ui/use-delayed-flag.ts";
import { blockersOf } from "../../transactions/blockers.ts";

const shownMax = 3;
/** A busy transactional producer always has a transaction open; only one that stays open is worth a notice. */
const noticeDelayMs = 1_500;

/** Partitions of a topic in which an open transaction hides records. `partition` null: all. */
export function useBlockedPartitions(topic: string, partition: number | null): readonly HeldPartition[] {
  useLiveView("transactions");
  return (useTransactionsInfo()?.held ?? []).filter((held) => held.topic === topic && (partition ?? held.p) === held.p);
}

/** Names the transactions that block read_committed consumers, and so this page. */
export function BlockingTransactions({ held }: { held: readonly HeldPartition[] }) {
  return (
    <ul className="rounded-md bg-warn-soft px-3 py-2 text-xs text-ink empty:hidden" data-testid="tail-blocked">
      {held.slice(0, shownMax).map((at, index) => (
        <Blocked key={`${at.p}:${at.lso}`} held={at} others={index === shownMax - 1 ? held.length - shownMax : 0} />
      ))}
    </ul>
  );
}

function Blocked({ held, others }: { held: HeldPartition; others: number }) {
  const [blocker] = blockersOf(
    held,
    useRows("transactions").map((row) => transactionColumns.fields(row)),
  );
  if (!useDelayedFlag(true, noticeDelayMs)) return null;
  const { topic, p, lso } = held;
  return (
    <li>
      Partition {p} cannot be read from offset {formatInteger(lso)} until{" "}
      <Link
        from="/c/$id"
        to="/c/$id/transactions"
        search={{ held: `${topic}/${p}` }}
        className="link font-medium underline"
      >
        {blocker === undefined ? "an open transaction" : `transaction ${blocker.id}`}
      </Link>{" "}
      commits or aborts.{others > 0 && ` Also blocked: ${plural(others, "more partition")}.`}
    </li>
  );
}
