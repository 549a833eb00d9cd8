import { GROUP_STATES } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { useDeferredValue } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { shownOf } from "../../format/numbers.ts";
import { knownGroup } from "../../live/known.ts";
import { fieldsHook, useLiveView } from "../../live/selectors.ts";
import { Page } from "../../shell/page.tsx";
import { DataTable } from "../../ui/table/data-table.tsx";
import { FilterBar, FilterSearch, FilterSelect, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { QueueLinks } from "../queues/queue-links.tsx";
import { groupTableColumns } from "./group-columns.tsx";
import { stateStyles } from "./group-state.tsx";
import { NoGroups } from "./no-groups.tsx";
import { useGroupOrder } from "./use-group-order.ts";

/** The Consumer groups page. The filter and sort order are in the URL. */
export function GroupsPage() {
  const ready = useLiveView("groups");
  const navigate = useNavigate({ from: "/c/$id" });
  const [search] = useViewState();
  const isRestricted = useIsRestricted();
  const text = search["q"] ?? "";
  const state = GROUP_STATES.find((known) => known === search["state"]) ?? null;
  const internal = search["internal"] === "1";
  const { keys: ids, sort, total, hidden } = useGroupOrder({ text: useDeferredValue(text), state, internal });
  return (
    <Page
      title="Consumer groups"
      meta={<span data-testid="group-count">{shownOf(ids.length, ready ? total : null, "group")}</span>}
    >
      <FilterBar clears={["q", "state"]}>
        <FilterSearch label="Group or topic contains" param="q" testId="group-search" />
        <FilterSelect
          label="State"
          all="All states"
          options={GROUP_STATES.map((known) => [known, stateStyles[known].label])}
          param="state"
          testId="group-filter-state"
        />
        <FilterSwitch
          label={`Show internal groups${hidden > 0 ? ` (${hidden})` : ""}`}
          param="internal"
          testId="group-internal"
        />
      </FilterBar>
      <Panel flush>
        {ids.length === 0 ? (
          <NoGroups
            readersOf={{}}
            title={
              !ready
                ? "Loading consumer groups"
                : total === 0
                  ? `No consumer groups ${isRestricted ? "that you can access" : "yet"}`
                  : "No groups match this filter"
            }
          />
        ) : (
          <DataTable
            label="Consumer groups"
            testId="group-table"
            columns={groupTableColumns}
            keys={ids}
            useRow={useGroupRow}
            rowTestId={(group) => `group-${group}`}
            sort={sort}
            onActivate={(group) => void navigate({ to: "/c/$id/groups/$group", params: { group } })}
          />
        )}
      </Panel>
      <QueueLinks />
    </Page>
  );
}

const useGroupRow = fieldsHook("groups", { fields: knownGroup });
