import { useState } from "react";
import { toast } from "sonner";
import { onSubject } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { checkSchema, readVersions, registerPath, type SchemaVersion } from "../../rest/schemas.ts";
import { readUnchanged } from "../../rest/subject-admin.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionNotices } from "../../ui/action-notices.tsx";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { TextareaField } from "../../ui/field.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { schemaText } from "./schema-labels.ts";

/** A check parses and compares whole schemas. */
const CHECK_INTERVAL_MS = 3_000;

/** A draft of the next version: checked for compatibility before it is registered. */
export function NextVersion({ latest, level }: { latest: SchemaVersion; level: string }) {
  // Null until the user edits the text. A draft outlasts a version that someone else registers.
  const [edited, setEdited] = useState<string | null>(null);
  const draft = edited ?? schemaText(latest);
  const { subject, schemaType, references } = latest;
  const body = { schema: draft, ...(schemaType && { schemaType }), ...(references && { references }) };
  // A result holds only for the text and the level that were checked.
  const [checked, setChecked] = useState<readonly [draft: string, level: string] | null>(null);
  const isChecked = checked?.[0] === draft && checked[1] === level;
  const register = useAction({
    id: "schema.register",
    preview: {
      key: isChecked ? [subject, body, level] : null,
      read: async (signal) => ({
        unchanged: await readUnchanged(subject, signal),
        versions: await readVersions(subject, signal),
        check: await checkSchema(subject, body),
      }),
      intervalMs: CHECK_INTERVAL_MS,
    },
    refresh: ["schemas"],
    async request(http, confirmed) {
      const { id } = await http.json<{ id: number }>("POST", registerPath(subject), {
        json: body,
        ...confirmed.unchanged,
      });
      // For a schema that the subject already has, the registry returns its id and changes nothing.
      return { id, existing: confirmed.versions.find((version) => version.id === id) };
    },
    done: ({ id, existing }) => (existing ? null : `Registered with schema ID ${id}`),
    onDone({ existing }) {
      if (existing) toast.warning(`Nothing was registered: this schema is already version ${existing.version}`);
      else setEdited(null);
      setChecked(null);
    },
  });
  const check = register.preview?.check;
  const isUnchanged = draft.trim() === schemaText(latest).trim();
  const unchanged = isUnchanged ? `The schema is the same as version ${latest.version}.` : null;
  return (
    <Panel title="Next version" aside={level} testId="next-version">
      <div className="flex flex-col gap-3">
        <TextareaField
          label="Schema"
          help="Edit the schema, then check its compatibility with the registered versions."
          rows={Math.min(20, Math.max(6, draft.split("\n").length))}
          value={draft}
          onValue={setEdited}
          data-testid="schema-draft"
        />
        <div className="flex flex-wrap items-center gap-2">
          <Button disabledReason={unchanged} onClick={() => setChecked([draft, level])} data-testid="schema-check">
            Check
          </Button>
          <Button
            mutates
            tone="primary"
            disabledReason={
              unchanged ??
              (isChecked ? register.blockedReason : "Check compatibility first.") ??
              (check?.is_compatible ? null : "The schema is incompatible.")
            }
            onClick={() => register.run()}
            requires={onSubject("WRITE", subject)}
            data-testid="schema-register"
          >
            Register
          </Button>
          <span role="status" data-testid="schema-verdict">
            {check !== undefined && (
              <Status tone={check.is_compatible ? "good" : "bad"}>
                {check.is_compatible ? "Compatible" : "Incompatible"}
              </Status>
            )}
          </span>
          {register.preview && (
            <span className="text-xs text-ink-3">
              The latest version is {register.preview.versions.at(-1)?.version ?? "deleted"}.
            </span>
          )}
        </div>
        {check !== undefined && <Reasons reasons={check.messages} />}
        <ActionNotices action={register} />
        <CommandLine command={curl({ method: "POST", path: registerPath(subject), json: body })} />
      </div>
    </Panel>
  );
}

function Reasons({ reasons }: { reasons: readonly string[] }) {
  if (reasons.length === 0) return null;
  return (
    <ul className="flex list-disc flex-col gap-1 pl-5 text-sm break-words text-ink-2" data-testid="schema-reasons">
      {reasons.map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
  );
}
