import type { ConfigEntry } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { Pencil, RotateCcw, Settings2 } from "lucide-react";
import { useMemo, useState } from "react";
import { topicColumns } from "@vitrine/api";
import { onTopic, type Requirement } from "../../../access/permission.ts";
import { plural } from "../../../format/numbers.ts";
import { readableSetting } from "../../../format/settings.ts";
import { useRow } from "../../../live/selectors.ts";
import { curl } from "../../../rest/curl.ts";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { Button, ActionButton } from "../../../ui/button.tsx";
import { type Column } from "../../../ui/table/data-table.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSwitch } from "../../../ui/filter-bar.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { Tag } from "../../../ui/status.tsx";
import { MapTable } from "../../../ui/table/map-table.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { EditConfigDialog } from "./edit-config-dialog.tsx";
import { CommonSettings } from "./common-settings.tsx";

/** Every topic setting with its value, source and description. */
export function ConfigTab({ topic }: { topic: string }) {
  const [search, change] = useViewState();
  const [editing, setEditing] = useState<{ entry: ConfigEntry; reset: boolean } | null>(null);
  const config = useQuery({
    queryKey: ["topic", topic, "config"],
    queryFn: () => http.topicConfig(topic),
  });
  const row = useRow("topics", topic);
  const entries = useMemo(() => new Map((config.data?.data ?? []).map((entry) => [entry.name, entry])), [config.data]);
  const context = {
    rf: row === undefined ? null : topicColumns.get(row, "rf"),
    cleanup: entries.get("cleanup.policy")?.value ?? "delete",
  };
  /** A link can propose a change: `edit` names the setting and `to` its value. Without `to`, it proposes a reset. */
  const linked = entries.get(search["edit"] ?? "");
  const text = (search["setting"] ?? "").toLowerCase();
  const own = search["own"] === "1";
  const shown = useMemo(
    () =>
      (config.data?.data ?? []).filter(
        (entry) =>
          (!own || entry.source === "topic") &&
          (text === "" || entry.name.includes(text) || (entry.doc ?? "").toLowerCase().includes(text)),
      ),
    [config.data, text, own],
  );
  const byName = useMemo(() => new Map(shown.map((entry) => [entry.name, entry])), [shown]);
  const requires = useMemo(() => onTopic("ALTER_CONFIGS", topic), [topic]);
  const columns = useMemo(() => columnsFor(requires, setEditing), [requires]);
  if (config.isError)
    return (
      <Panel>
        <EmptyState
          icon={Settings2}
          title={explain(config.error).title}
          command={curl({ method: "GET", path: `/topics/${topic}/config` })}
          action={<Button onClick={() => void config.refetch()}>Retry</Button>}
        >
          {explain(config.error).text}
        </EmptyState>
      </Panel>
    );
  return (
    <div className="flex flex-col gap-3">
      {entries.size > 0 && text === "" && !own && (
        <CommonSettings
          entries={entries}
          topic={context}
          requires={requires}
          onChange={(entry) => setEditing({ entry, reset: false })}
        />
      )}
      <FilterBar>
        <FilterSearch
          label="Config name or description contains"
          placeholder="Name or description"
          param="setting"
          testId="config-search"
        />
        <FilterSwitch label="Topic overrides only" param="own" testId="config-own" />
        <span className="text-xs text-ink-3">{plural(byName.size, "setting")}</span>
        <Link from="/c/$id" to="/c/$id/actions" search={{ name: topic }} className="link ml-auto text-sm">
          Change history
        </Link>
      </FilterBar>
      <Panel flush>
        <MapTable
          label={`Configuration of ${topic}`}
          testId="config-table"
          columns={columns}
          rows={byName}
          rowTestId={(name) => `config-${name}`}
          empty={
            config.isPending
              ? "Loading the configuration."
              : own
                ? "This topic has no overrides; every value is a default."
                : "No settings match this filter."
          }
        />
      </Panel>
      {editing && (
        <EditConfigDialog
          topic={topic}
          context={context}
          entry={editing.entry}
          reset={editing.reset}
          onClose={() => setEditing(null)}
        />
      )}
      {editing === null && linked && (
        <EditConfigDialog
          topic={topic}
          context={context}
          entry={linked}
          proposed={search["to"]}
          reset={search["to"] === undefined}
          onClose={() => change({ edit: undefined, to: undefined })}
        />
      )}
    </div>
  );
}

function columnsFor(
  requires: Requirement,
  edit: (editing: { entry: ConfigEntry; reset: boolean }) => void,
): readonly Column<ConfigEntry>[] {
  return [
    {
      id: "name",
      header: "Setting",
      min: 150,
      grow: 0.8,
      cell: (entry) => <span className={`mono ${entry.source === "topic" ? "font-semibold" : ""}`}>{entry.name}</span>,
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
        <Tag tone={entry.source === "topic" ? "accent" : "quiet"} testId={`config-${entry.name}-source`}>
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
    {
      id: "edit",
      header: <span className="sr-only">Edit</span>,
      min: 56,
      align: "end",
      cell: (entry) => (
        <span className="inline-flex gap-1">
          <ActionButton
            tone="ghost"
            aria-label={`Edit ${entry.name}`}
            icon={<Pencil aria-hidden size={13} />}
            disabledReason={entry.read_only ? "This setting is read-only." : null}
            onClick={() => edit({ entry, reset: false })}
            requires={requires}
            data-testid={`config-${entry.name}-edit`}
          />
          {entry.source === "topic" && (
            <ActionButton
              tone="ghost"
              aria-label={`Reset ${entry.name} to its default`}
              icon={<RotateCcw aria-hidden size={13} />}
              onClick={() => edit({ entry, reset: true })}
              requires={requires}
              data-testid={`config-${entry.name}-reset`}
            />
          )}
        </span>
      ),
    },
  ];
}
