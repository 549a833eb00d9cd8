import { groupPartitionColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { ArrowRight } from "lucide-react";
import { plural } from "../../format/numbers.ts";
import { useLiveView, useTransactionsInfo } from "../../live/selectors.ts";
import { blockedPartitions } from "./blocked-partitions.ts";

/** Links to the open transaction that is causing a group's lag, if there is one. */
export function BlockedNote({ rows }: { rows: readonly Row[] }) {
  useLiveView("transactions");
  const info = useTransactionsInfo();
  const held = blockedPartitions(
    rows.map((row) => groupPartitionColumns.fields(row)),
    info?.held ?? [],
  );
  const [first] = held;
  if (first === undefined) return null;
  const records = held.reduce((sum, { lso, hw }) => sum + hw - lso, 0);
  const where = held.length === 1 ? `${first.topic}-${first.p}` : plural(held.length, "partition");
  return (
    <p className="mt-1.5 text-sm break-words" data-testid="group-held-back">
      {`An open transaction blocks ${plural(records, "offset")} on ${where} until it commits or aborts. `}
      <Link
        from="/c/$id"
        to="/c/$id/transactions"
        search={held.length === 1 ? { held: `${first.topic}/${first.p}` } : {}}
        className="link inline-flex items-center gap-1 font-medium"
      >
        Show transaction
        <ArrowRight aria-hidden size={13} className="shrink-0" />
      </Link>
    </p>
  );
}
