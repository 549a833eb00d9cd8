import { useQuery } from "@tanstack/react-query";
import { useParams } from "@tanstack/react-router";
import { FileCode2, Trash2 } from "lucide-react";
import { useState } from "react";
import { onSubject } from "../../access/permission.ts";
import { explain } from "../../rest/problem-error.ts";
import { readLevel, readVersions, type SchemaVersion } from "../../rest/schemas.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { TopicLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/command-line.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Select } from "../../ui/field.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { CompatibilityDialog } from "./compatibility-dialog.tsx";
import { DeleteSchemaDialog } from "./delete-schema-dialog.tsx";
import { NextVersion } from "./next-version.tsx";
import { SchemaDiff } from "./schema-diff.tsx";
import { schemaText, topicOf, typeLabels } from "./schema-labels.ts";
import { useRegistryFailure } from "./use-registry-failure.ts";

/** One subject's versions, their differences, and a form for the next version. */
export function SubjectPage() {
  const { subject } = useParams({ from: "/c/$id/schemas/$subject" });
  const versions = useQuery({
    queryKey: ["schemas", subject],
    queryFn: ({ signal }) => readVersions(subject, signal),
  });
  const level = useQuery({
    queryKey: ["schemas", subject, "level"],
    queryFn: ({ signal }) => readLevel(subject, signal),
  });
  const failure = useRegistryFailure(versions);
  const latest = versions.data?.at(-1);
  const [dialog, setDialog] = useState<"compatibility" | "delete" | null>(null);
  const closeDialog = () => setDialog(null);
  const actions = (
    <>
      <Button
        mutates
        onClick={() => setDialog("compatibility")}
        requires={onSubject("ALTER_CONFIGS", subject)}
        needsQuorum
        data-testid="schema-compatibility"
      >
        Change compatibility
      </Button>
      <Button
        mutates
        icon={<Trash2 aria-hidden size={16} />}
        onClick={() => setDialog("delete")}
        requires={onSubject("DELETE", subject)}
        needsQuorum
        data-testid="schema-delete"
      >
        Delete
      </Button>
    </>
  );
  const title = <Breadcrumb to="/c/$id/schemas" list="Schemas" name={subject} />;
  return (
    <Page documentTitle={subject} title={title} actions={latest && actions}>
      {dialog === "compatibility" && <CompatibilityDialog subject={subject} onClose={closeDialog} />}
      {dialog === "delete" && <DeleteSchemaDialog subject={subject} onClose={closeDialog} />}
      {latest === undefined ? (
        <Panel>
          <EmptyState
            icon={FileCode2}
            testId="no-subject"
            title={failure ?? (versions.isPending ? "Loading the subject" : `Subject ${subject} does not exist`)}
          >
            {versions.isError ? explain(versions.error).text : undefined}
          </EmptyState>
        </Panel>
      ) : (
        <>
          <Panel>
            <dl className="grid grid-cols-2 gap-4 sm:grid-cols-5">
              <Stat label="Type">{typeLabels[latest.schemaType ?? "AVRO"]}</Stat>
              <Stat label="Versions" testId="schema-versions">
                {versions.data!.length}
              </Stat>
              <Stat label="Latest ID">{latest.id}</Stat>
              <Stat label="Compatibility" testId="schema-level">
                {level.data ?? "\u2013"}
              </Stat>
              <Stat label="Topic">
                <SubjectTopic subject={subject} />
              </Stat>
            </dl>
          </Panel>
          <Versions versions={versions.data!} />
          <NextVersion key={subject} latest={latest} level={level.data ?? ""} />
        </>
      )}
    </Page>
  );
}

/** One version, or two side by side. */
function Versions({ versions }: { versions: readonly SchemaVersion[] }) {
  const [search, change] = useViewState();
  const find = (message: string | undefined) => versions.find(({ version }) => String(version) === message);
  const after = find(search["version"]) ?? versions.at(-1)!;
  const before =
    search["with"] === "none" ? undefined : (find(search["with"]) ?? versions[versions.indexOf(after) - 1]);
  const text = schemaText(after);
  return (
    <Panel
      title={
        before === undefined ? `Version ${after.version}` : `Changes from version ${before.version} to ${after.version}`
      }
      aside={
        <>
          <label className="flex items-center gap-1">
            Version
            <Select
              className="field h-6 w-auto py-0 text-xs"
              value={after.version}
              onValue={(value) => change({ version: value })}
              data-testid="schema-version"
              options={versions.map(({ version }) => version)}
            />
          </label>
          <label className="flex items-center gap-1">
            compare with
            <Select
              className="field h-6 w-auto py-0 text-xs"
              value={before?.version ?? "none"}
              onValue={(value) => change({ with: value })}
              data-testid="schema-beside"
              options={versions.map(({ version }) => version)}
            >
              <option value="none">none</option>
            </Select>
          </label>
          <CopyButton text={text} label="Copy schema" />
        </>
      }
    >
      {before === undefined ? (
        <pre
          tabIndex={0}
          data-testid="schema-text"
          className="max-h-[60vh] overflow-auto rounded-md border border-line bg-ground p-3 text-xs leading-5 break-words whitespace-pre-wrap"
        >
          {text}
        </pre>
      ) : (
        <SchemaDiff before={schemaText(before)} after={text} />
      )}
    </Panel>
  );
}

function SubjectTopic({ subject }: { subject: string }) {
  const topic = topicOf(subject);
  if (topic === null) return "\u2013";
  return <TopicLink topic={topic} className="text-accent hover:underline" />;
}
