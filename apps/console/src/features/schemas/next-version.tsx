import { useMutation } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { onSubject } from "../../access/permission.ts";
import { curl } from "../../rest/curl.ts";
import { explain } from "../../rest/problem-error.ts";
import { checkSchema, registerPath, registerSchema, type SchemaVersion } from "../../rest/schemas.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { TextareaField } from "../../ui/field.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { schemaText } from "./schema-labels.ts";

/** A draft of the next version: checked for compatibility before it is registered. */
export function NextVersion({ latest, level }: { latest: SchemaVersion; level: string }) {
  const [draft, setDraft] = useState(() => schemaText(latest));
  const { subject, schemaType, references } = latest;
  const body = { schema: draft, ...(schemaType && { schemaType }), ...(references && { references }) };
  const check = useMutation({ mutationFn: () => checkSchema(subject, body) });
  // A result holds only for the level that it was checked at.
  const { reset } = check;
  useEffect(() => reset(), [level, reset]);
  const register = useDialogMutation({
    refresh: ["schemas"],
    request: () => registerSchema(subject, body),
    done: ({ id }) => `Registered with schema ID ${id}`,
    onDone: () => check.reset(),
  });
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
          onValue={(value) => {
            setDraft(value);
            check.reset();
          }}
          data-testid="schema-draft"
        />
        <div className="flex flex-wrap items-center gap-2">
          <Button
            disabledReason={unchanged ?? (check.isPending ? "Checking." : null)}
            onClick={() => check.mutate()}
            data-testid="schema-check"
          >
            Check
          </Button>
          <Button
            mutates
            tone="primary"
            disabledReason={
              unchanged ??
              (check.data === undefined
                ? "Check compatibility first."
                : check.data.is_compatible
                  ? null
                  : "The schema is incompatible.")
            }
            onClick={() => register.mutate()}
            requires={onSubject("WRITE", subject)}
            data-testid="schema-register"
          >
            Register
          </Button>
          <span role="status" data-testid="schema-verdict">
            {check.data !== undefined && (
              <Status tone={check.data.is_compatible ? "good" : "bad"}>
                {check.data.is_compatible ? "Compatible" : "Incompatible"}
              </Status>
            )}
          </span>
        </div>
        {check.isError && <Reasons reasons={[explain(check.error).text]} />}
        {check.data !== undefined && <Reasons reasons={check.data.messages} />}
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
