import { Table2 } from "lucide-react";
import { Page } from "../../shell/page.tsx";
import { Button } from "../../ui/button.tsx";
import { FilterBar, FilterSearch, FilterSwitch } from "../../ui/filter-bar.tsx";
import { useViewState } from "../../url/use-search.ts";
import { LiveMap } from "./live-map.tsx";

/** The Live map page: leaders, replicas, producers and consumers of the whole cluster. */
export function LiveMapPage() {
  const [search, change] = useViewState();
  const filter = { text: search["q"] ?? "", internal: search["internal"] === "1" };
  const asTable = search["as"] === "table";
  return (
    <Page
      title="Live map"
      actions={<TableSwitch asTable={asTable} onChange={(on) => change({ as: on ? "table" : undefined })} />}
    >
      <FilterBar>
        <FilterSearch
          label="Topic contains"
          value={filter.text}
          onChange={(q) => change({ q })}
          testId="live-map-search"
        />
        <FilterSwitch
          label="Show internal topics and groups"
          value={filter.internal}
          onChange={(shown) => change({ internal: shown ? "1" : undefined })}
          testId="live-map-internal"
        />
      </FilterBar>
      <LiveMap topic={null} filter={filter} asTable={asTable} />
    </Page>
  );
}

/** The map of one topic, on its page. */
export function TopicMap({ topic }: { topic: string }) {
  const [search, change] = useViewState();
  const asTable = search["as"] === "table";
  return (
    <div className="flex flex-col gap-3">
      <TableSwitch asTable={asTable} onChange={(on) => change({ as: on ? "table" : undefined })} />
      <LiveMap topic={topic} asTable={asTable} />
    </div>
  );
}

function TableSwitch({ asTable, onChange }: { asTable: boolean; onChange: (asTable: boolean) => void }) {
  return (
    <Button
      icon={<Table2 aria-hidden size={14} />}
      aria-pressed={asTable}
      onClick={() => onChange(!asTable)}
      className="self-start aria-pressed:bg-selected"
      data-testid="live-map-as-table"
    >
      Table view
    </Button>
  );
}
