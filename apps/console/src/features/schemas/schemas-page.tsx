import { useQuery } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { FileCode2 } from "lucide-react";
import { useDeferredValue, useMemo, useState } from "react";
import { ADMINISTRATOR, onSubject, onTopic } from "../../access/permission.ts";
import { useIsRestricted } from "../../access/use-access.ts";
import { shownOf } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { explain } from "../../rest/problem-error.ts";
import { readSubjects, registerPath, type SchemaVersion } from "../../rest/schemas.ts";
import { Page } from "../../shell/page.tsx";
import { Button, CreateButton } from "../../ui/button.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { CompatibilityDialog, useOwnConfig } from "./compatibility-dialog.tsx";
import { CreateSchemaDialog } from "./create-schema-dialog.tsx";
import { schemaText, typeLabels } from "./schema-labels.ts";
import { useRegistryFailure } from "./use-registry-failure.ts";

const refetchMs = 5_000;

/** The subjects of the Schema Registry, each with its newest version. */
export function SchemasPage() {
  const navigate = useNavigate({ from: "/c/$id" });
  const [search] = useViewState();
  const read = useQuery({
    queryKey: ["schemas"],
    queryFn: ({ signal }) => readSubjects(signal),
    refetchInterval: refetchMs,
  });
  const failure = useRegistryFailure(read);
  const defaultLevel = useOwnConfig(null).data?.compatibilityLevel;
  const [dialog, setDialog] = useState<"create" | "compatibility" | null>(null);
  const isRestricted = useIsRestricted();
  const closeDialog = () => setDialog(null);
  const wanted = useDeferredValue((search["q"] ?? "").trim().toLowerCase());
  const all = useMemo(() => read.data ?? [], [read.data]);
  const rows = useMemo(
    () => new Map(all.filter(({ subject }) => subject.toLowerCase().includes(wanted)).map((row) => [row.subject, row])),
    [all, wanted],
  );
  return (
    <Page
      title="Schemas"
      meta={
        <span data-testid="schema-count">
          {failure === null ? shownOf(rows.size, read.data?.length ?? null, "subject") : "Unavailable"}
        </span>
      }
      actions={
        <>
          <Button
            mutates
            onClick={() => setDialog("compatibility")}
            requires={{ ...onSubject("ALTER_CONFIGS", "*"), or: ADMINISTRATOR }}
            needsQuorum
            data-testid="schema-default-compatibility"
          >
            Default compatibility{defaultLevel === undefined ? "" : `: ${defaultLevel}`}
          </Button>
          <CreateButton
            onClick={() => setDialog("create")}
            requires={{ ...onSubject("WRITE", null), or: onTopic("WRITE", null) }}
            needsQuorum
            data-testid="schema-create"
          >
            Create schema
          </CreateButton>
        </>
      }
    >
      {dialog === "create" && <CreateSchemaDialog subjects={all} onClose={closeDialog} />}
      {dialog === "compatibility" && <CompatibilityDialog subject={null} onClose={closeDialog} />}
      <FilterBar clears={["q"]}>
        <FilterSearch label="Subject" param="q" testId="schema-search" />
      </FilterBar>
      <Panel flush>
        {rows.size === 0 ? (
          <EmptyState
            icon={FileCode2}
            testId="no-schemas"
            title={
              failure ??
              (read.isPending
                ? "Loading schemas"
                : all.length === 0
                  ? `No schemas ${isRestricted ? "that you can access" : "yet"}`
                  : "No subjects match this filter")
            }
            {...(read.data === undefined
              ? {}
              : {
                  command: curl({ method: "POST", path: registerPath("orders-value"), json: { schema: '"string"' } }),
                })}
          >
            {read.isError
              ? explain(read.error).text
              : "Serializers register their schemas here automatically. You can also create one."}
          </EmptyState>
        ) : (
          <MapTable
            label="Subjects"
            testId="schema-table"
            columns={columns}
            rows={rows}
            rowTestId={(subject) => `schema-${subject}`}
            onActivate={(subject) => void navigate({ to: "/c/$id/schemas/$subject", params: { subject } })}
          />
        )}
      </Panel>
    </Page>
  );
}

const columns: readonly Column<SchemaVersion>[] = [
  {
    id: "subject",
    header: "Subject",
    min: 140,
    grow: 1,
    cell: (row) => <span title={row.subject}>{row.subject}</span>,
  },
  { id: "type", header: "Type", min: 96, priority: 1, cell: (row) => typeLabels[row.schemaType ?? "AVRO"] },
  { id: "version", header: "Version", min: 64, align: "end", cell: (row) => row.version },
  { id: "id", header: "ID", min: 48, align: "end", priority: 2, cell: (row) => row.id },
  {
    id: "schema",
    header: "Schema",
    min: 200,
    grow: 2,
    priority: 3,
    cell: (row) => <code className="mono text-ink-2">{schemaText(row).replaceAll(/\s+/g, " ").slice(0, 300)}</code>,
  },
];
