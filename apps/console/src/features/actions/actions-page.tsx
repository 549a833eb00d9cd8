import type { ActionRow } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { History } from "lucide-react";
import { useDeferredValue, useMemo } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { shownOf } from "../../format/numbers.ts";
import { formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { explain } from "../../rest/problem-error.ts";
import { Page } from "../../shell/page.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSelect } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { ActionDrawer } from "./action-drawer.tsx";
import { actionSummary, actionTitle, actionLabels, shortSoftwareName } from "./action-labels.ts";

const refetchMs = 3_000;

/** The audit log page, newest entry first. */
export function ActionsPage() {
  const [search, change] = useViewState();
  const log = useQuery({
    queryKey: ["actions"],
    queryFn: () => http.actions(),
    refetchInterval: refetchMs,
    staleTime: 0,
  });
  const all = useMemo(() => log.data?.data ?? [], [log.data]);
  const name = useDeferredValue(search["name"] ?? "");
  const by = useDeferredValue(search["by"] ?? "");
  const type = search["action"] ?? "";
  const shown = useMemo(() => all.filter((row) => matchesFilter(row, { type, name, by })), [all, type, name, by]);
  const rows = useMemo(() => new Map(shown.map((row) => [String(row.id), row])), [shown]);
  const isAttached = useIsAttached();
  const isRestricted = useIsRestricted();
  const open = all.find((row) => String(row.id) === search["entry"]);
  return (
    <Page
      title="Audit log"
      meta={
        <span data-testid="action-count">
          {log.data === undefined
            ? shownOf(0, null, "action")
            : `${shownOf(shown.length, all.length, "action")}, newest first`}
        </span>
      }
    >
      <FilterBar clears={["action", "by", "name"]}>
        <FilterSearch label="Resource" placeholder="Topic, group, broker" param="name" testId="action-filter-name" />
        <FilterSelect
          label="Action"
          all="All actions"
          options={[...actionLabels]}
          param="action"
          testId="action-filter-type"
        />
        <input
          type="search"
          aria-label="Principal, address or software"
          placeholder="Principal, address, software"
          className="field w-52"
          value={search["by"] ?? ""}
          onChange={(event) => change({ by: event.target.value })}
          data-testid="action-filter-by"
        />
      </FilterBar>
      <Panel flush>
        {rows.size === 0 ? (
          <EmptyState
            icon={History}
            title={titleOf(log, all.length, isRestricted)}
            command={curl({ method: "GET", path: "/actions" })}
          >
            {log.isError
              ? explain(log.error).text
              : isAttached
                ? "An attached cluster does not report its changes. The audit log records those made through Vitrine."
                : "The audit log records every change made in the console, over HTTP or with Kafka's tools, " +
                  "with the old and new values."}
          </EmptyState>
        ) : (
          <MapTable
            label="Audit log"
            testId="action-table"
            columns={columns}
            rows={rows}
            rowTestId={() => "action-row"}
            selected={search["entry"] ?? null}
            onActivate={(entry) => change({ entry }, { push: true })}
          />
        )}
      </Panel>
      {open && <ActionDrawer action={open} onClose={() => change({ entry: undefined })} />}
    </Page>
  );
}

function titleOf(
  { isError, isPending }: { isError: boolean; isPending: boolean },
  total: number,
  isRestricted: boolean,
): string {
  if (isError) return "Cannot read the audit log";
  if (isPending) return "Loading the audit log";
  if (total > 0) return "No actions match this filter";
  return isRestricted ? "No changes to resources that you can access" : "No changes recorded yet";
}

function matchesFilter(row: ActionRow, { type, name, by }: { type: string; name: string; by: string }): boolean {
  const who = [row.principal, row.via, row.address ?? "", row.software ?? ""].join(" ").toLowerCase();
  return (
    (type === "" || row.action === type) &&
    (name === "" || row.changes.some((change) => change.name.includes(name))) &&
    who.includes(by.toLowerCase())
  );
}

function TimeCell({ row }: { row: ActionRow }) {
  return <span className="num text-ink-2">{formatSecond(row.time_ms, usePreference("zone"))}</span>;
}

const columns: readonly Column<ActionRow>[] = [
  { id: "time", header: "Time", min: 64, cell: (row) => <TimeCell row={row} /> },
  { id: "action", header: "Action", min: 110, cell: actionTitle },
  {
    id: "changes",
    header: "Change",
    wraps: true,
    min: 140,
    grow: 3,
    cell: (row) => <span title={actionSummary(row)}>{actionSummary(row)}</span>,
  },
  {
    id: "by",
    header: "Principal",
    min: 110,
    grow: 0.5,
    priority: 2,
    cell: (row) => row.principal.replace(/^User:/, ""),
  },
  { id: "address", header: "Address", min: 100, grow: 0.4, priority: 3, cell: (row) => row.address ?? "" },
  { id: "via", header: "Via", min: 60, priority: 4, cell: (row) => row.via },
  {
    id: "software",
    header: "Software",
    min: 110,
    grow: 1,
    priority: 5,
    cell: (row) => <span title={row.software ?? ""}>{shortSoftwareName(row.software)}</span>,
  },
];
