import { type AffectedReaders, type FlowGap, type FlowKind, flowNodeId } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { KINDS } from "../flow/flow-labels.tsx";
import { useFlow } from "../flow/use-flow.ts";

const shownMax = 8;

interface Affected {
  readonly kind: FlowKind;
  readonly name: string;
  readonly effect: string;
}

/** Names what reads the topics and, if they are to be deleted, what writes to them and what lies downstream. */
export function TopicUsers({ topics, isDeleted }: { topics: readonly string[]; isDeleted: boolean }) {
  const ids = new Set(topics.map((topic) => flowNodeId("topic", topic)));
  const { last, error } = useFlow({ focus: ids.size === 1 ? [...ids][0] : undefined, internal: true });
  if (last === null)
    return (
      <p className="text-sm text-ink-3">
        {error === null ? "Checking who is affected." : `Cannot check who is affected: ${explain(error).text}`}
      </p>
    );
  const { nodes, edges, missing, omitted_nodes: omitted } = last.data;
  const reads = Map.groupBy(
    edges.filter(({ from }) => ids.has(from)),
    ({ to }) => to,
  );
  const writers = new Set(edges.filter(({ to }) => isDeleted && ids.has(to)).map(({ from }) => from));
  const outgoing = Map.groupBy(edges, ({ from }) => from);
  const downstream = new Set(isDeleted ? ids : []);
  for (const id of downstream) for (const { to } of outgoing.get(id) ?? []) downstream.add(to);
  const direct: Affected[] = [];
  const indirect: Affected[] = [];
  for (const { id, kind, name, detail } of nodes) {
    const lag = reads.get(id)?.reduce((sum, edge) => sum + (edge.lag ?? 0), 0) ?? 0;
    const effects = [writers.has(id) && "writes", reads.has(id) && "reads", lag > 0 && plural(lag, "unread offset")];
    const effect = kind === "subscribers" ? (detail ?? "") : effects.filter(Boolean).join(", ");
    if (reads.has(id) || writers.has(id)) direct.push({ kind, name, effect });
    else if (kind !== "topic" && downstream.has(id)) indirect.push({ kind, name, effect: "further downstream" });
  }
  const cut = omitted === 0 ? [] : [{ message: `${plural(omitted, "resource")} could not be checked.` }];
  return (
    <AffectedList
      rows={[...direct, ...indirect]}
      empty={isDeleted ? "No readers or recent writers were found." : "No readers were found."}
      missing={[...missing.filter(({ kind }) => kind !== "topic" && (isDeleted || kind !== "producer")), ...cut]}
    />
  );
}

/** The readers of a topic, and what each loses to a retention change. */
export function RetentionReaders({ affected: { readers, missing } }: { affected: AffectedReaders }) {
  const rows = readers.map(({ kind, name, lost_records: lost }) => ({
    kind,
    name,
    effect:
      lost === null
        ? "loss unknown"
        : lost === 0
          ? "loses nothing now"
          : `loses up to ${plural(lost, "unread record")}`,
  }));
  return <AffectedList rows={rows} empty="No readers were found." missing={missing} />;
}

function AffectedList({
  rows,
  empty,
  missing,
}: {
  rows: readonly Affected[];
  empty: string;
  missing: readonly Pick<FlowGap, "message">[];
}) {
  return (
    <div className="flex flex-col gap-1 text-sm" data-testid="affected">
      <p className="font-medium">Who is affected</p>
      {rows.length === 0 ? (
        <p className="text-ink-2">{empty}</p>
      ) : (
        <ul className="flex flex-col gap-1">
          {rows.slice(0, shownMax).map(({ kind, name, effect }) => (
            <li key={flowNodeId(kind, name)} className="flex justify-between gap-3">
              <span className="min-w-0 wrap-anywhere">
                <span className="text-ink-2">{KINDS[kind].label}</span> {name}
              </span>{" "}
              <span className="shrink-0 text-ink-2">{effect}</span>
            </li>
          ))}
        </ul>
      )}
      {rows.length > shownMax && (
        <p className="text-ink-2">and {formatInteger(rows.length - shownMax)} more; see Data flow</p>
      )}
      <p className="text-xs text-ink-3">
        {["Kafka consumers without a group are not listed.", ...missing.map(({ message }) => message)].join(" ")}
      </p>
    </div>
  );
}
