import type { ConfigEntry } from "@vitrine/api";
import { type ReactNode, useMemo } from "react";
import { plural } from "../../format/numbers.ts";
import { readableSetting } from "../../format/settings.ts";
import { useViewState } from "../../url/use-search.ts";
import { FilterBar, FilterSearch, FilterSwitch } from "../filter-bar.tsx";
import { Panel } from "../panel.tsx";
import { Tag } from "../status.tsx";
import type { Column } from "./data-table.tsx";
import { MapTable } from "./map-table.tsx";

const OVERRIDES = {
  topic: { label: "Topic overrides only", isOverride: (entry: ConfigEntry) => entry.source === "topic" },
  broker: { label: "Hide defaults", isOverride: (entry: ConfigEntry) => !entry.default },
} as const;

interface ConfigTableProps {
  type: keyof typeof OVERRIDES;
  name: string;
  /** Undefined while they load. */
  entries: readonly ConfigEntry[] | undefined;
  actions?: Column<ConfigEntry>;
  /** Shown beside the filters. */
  children?: ReactNode;
}

/** The settings of a topic or broker, with value, source and description. The filters are in the URL. */
export function ConfigTable({ type, name, entries, actions, children }: ConfigTableProps) {
  const [search] = useViewState();
  const [text, own] = [(search["setting"] ?? "").toLowerCase(), search["own"] === "1"];
  const { label, isOverride } = OVERRIDES[type];
  const rows = useMemo(() => {
    const isShown = (entry: ConfigEntry) =>
      (!own || isOverride(entry)) && (entry.name.includes(text) || (entry.doc ?? "").toLowerCase().includes(text));
    return new Map(entries?.filter(isShown).map((entry) => [entry.name, entry]));
  }, [entries, text, own, isOverride]);
  const columns = useMemo(() => columnsFor(isOverride).concat(actions ?? []), [isOverride, actions]);
  const none =
    own && text === "" ? `This ${type} has no overrides; every value is a default.` : "No settings match this filter.";
  return (
    <>
      <FilterBar>
        <FilterSearch
          label="Config name or description contains"
          placeholder="Name or description"
          param="setting"
          testId="config-search"
        />
        <FilterSwitch label={label} param="own" testId="config-own" />
        {entries && <span className="text-xs text-ink-3">{plural(rows.size, "setting")}</span>}
        {children}
      </FilterBar>
      <Panel flush>
        <MapTable
          label={`Configuration of ${name}`}
          testId="config-table"
          columns={columns}
          rows={rows}
          rowTestId={(setting) => `config-${setting}`}
          empty={entries ? none : "Loading the configuration."}
        />
      </Panel>
    </>
  );
}

function columnsFor(isOverride: (entry: ConfigEntry) => boolean): readonly Column<ConfigEntry>[] {
  return [
    {
      id: "name",
      header: "Setting",
      min: 150,
      grow: 1.8,
      cell: (entry) => <span className={`mono ${isOverride(entry) ? "font-semibold" : ""}`}>{entry.name}</span>,
    },
    {
      id: "value",
      header: "Value",
      min: 80,
      grow: 0.7,
      cell: (entry) => (
        <span title={entry.value ?? ""}>
          <span className="mono" data-testid={`config-${entry.name}-value`}>
            {entry.sensitive ? (
              "hidden"
            ) : entry.value === null || entry.value === "" ? (
              <span className="text-ink-3">none</span>
            ) : (
              entry.value
            )}
          </span>
          <span className="ml-2 text-xs text-ink-3">
            {entry.value === null ? "" : readableSetting(entry.name, entry.value)}
          </span>
        </span>
      ),
    },
    {
      id: "source",
      header: "Source",
      min: 70,
      priority: 2,
      cell: (entry) => (
        <Tag tone={isOverride(entry) ? "accent" : "quiet"} testId={`config-${entry.name}-source`}>
          {entry.source}
        </Tag>
      ),
    },
    {
      id: "doc",
      header: "Description",
      wraps: true,
      min: 160,
      grow: 3,
      priority: 3,
      cell: (entry) => (
        <span className="text-ink-2" title={entry.doc ?? ""}>
          {entry.doc ?? ""}
        </span>
      ),
    },
  ];
}
