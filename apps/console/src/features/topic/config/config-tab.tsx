import type { ConfigEntry } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { Pencil, RotateCcw, Settings2 } from "lucide-react";
import { useMemo, useState } from "react";
import { topicColumns } from "@vitrine/api";
import { onTopic, type Requirement } from "../../../access/permission.ts";
import { useFreshness, useRow } from "../../../live/selectors.ts";
import { curl } from "../../../rest/curl.ts";
import { http } from "../../../rest/http.ts";
import { explain } from "../../../rest/problem-error.ts";
import { Button, ActionButton } from "../../../ui/button.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { ConfigTable } from "../../../ui/table/config-table.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { EditConfigDialog } from "./edit-config-dialog.tsx";
import { CommonSettings } from "./common-settings.tsx";

const POLL_MS = 2_000;

/** Every topic setting with its value, source and description. */
export function ConfigTab({ topic }: { topic: string }) {
  const [search, change] = useViewState();
  const [editing, setEditing] = useState<{ entry: ConfigEntry; reset: boolean } | null>(null);
  const isLive = useFreshness() === "live";
  const config = useQuery({
    queryKey: ["topic", topic, "config"],
    queryFn: () => http.topicConfig(topic),
    refetchInterval: isLive ? POLL_MS : false,
    staleTime: 0,
    networkMode: "always",
  });
  const row = useRow("topics", topic);
  const entries = useMemo(() => new Map((config.data?.data ?? []).map((entry) => [entry.name, entry])), [config.data]);
  const context = {
    rf: row === undefined ? null : topicColumns.get(row, "rf"),
    cleanup: entries.get("cleanup.policy")?.value ?? "delete",
  };
  /** A link can propose a change: `edit` names the setting and `to` its value. Without `to`, it proposes a reset. */
  const linked = entries.get(search["edit"] ?? "");
  const requires = useMemo(() => onTopic("ALTER_CONFIGS", topic), [topic]);
  const actions = (entry: ConfigEntry) => <EditButtons entry={entry} requires={requires} onEdit={setEditing} />;
  // An open dialog stays, and shows the errors of its own requests.
  if (config.isError && editing === null && linked === undefined)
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
      {entries.size > 0 && !search["setting"] && search["own"] !== "1" && search["ignored"] !== "1" && (
        <CommonSettings
          entries={entries}
          topic={context}
          requires={requires}
          onChange={(entry) => setEditing({ entry, reset: false })}
        />
      )}
      <ConfigTable type="topic" name={topic} entries={config.data?.data} actions={actions}>
        <Link from="/c/$id" to="/c/$id/actions" search={{ name: topic }} className="link ml-auto text-sm">
          Change history
        </Link>
      </ConfigTable>
      {editing && (
        <EditConfigDialog
          topic={topic}
          context={context}
          entry={entries.get(editing.entry.name) ?? editing.entry}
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

interface EditButtonsProps {
  entry: ConfigEntry;
  requires: Requirement;
  onEdit: (editing: { entry: ConfigEntry; reset: boolean }) => void;
}

function EditButtons({ entry, requires, onEdit }: EditButtonsProps) {
  return (
    <span className="flex w-13 shrink-0 gap-1">
      <ActionButton
        tone="ghost"
        aria-label={`Edit ${entry.name}`}
        icon={<Pencil aria-hidden size={13} />}
        disabledReason={entry.read_only ? "This setting is read-only." : null}
        onClick={() => onEdit({ entry, reset: false })}
        requires={requires}
        needsQuorum
        data-testid={`config-${entry.name}-edit`}
      />
      {entry.source === "topic" && (
        <ActionButton
          tone="ghost"
          aria-label={`Reset ${entry.name} to its default`}
          icon={<RotateCcw aria-hidden size={13} />}
          onClick={() => onEdit({ entry, reset: true })}
          requires={requires}
          needsQuorum
          data-testid={`config-${entry.name}-reset`}
        />
      )}
    </span>
  );
}
