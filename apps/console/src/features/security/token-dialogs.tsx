import type { ApiTokenRow, CreatedApiToken } from "@vitrine/api";
import { useState } from "react";
import { useUser } from "../../access/use-access.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Dialog, FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { useName } from "../../ui/use-name.ts";
import { parseInteger } from "../../url/search.ts";
import { Choice } from "../../ui/choice.tsx";
import { grantText } from "./acl-text.ts";
import { GrantFields } from "./grant-fields.tsx";
import { blankGrantForm, grantFormError, grantsOf } from "./grant-form.ts";
import { RuleList } from "./rule-list.tsx";
import { SECURITY_QUERIES, send } from "./security-http.ts";

const DEFAULT_DAYS = 90;
const MAX_DAYS = 3_650;

/** Creates a token of the signed-in user, then shows its secret until the dialog closes. */
export function CreateTokenDialog({ onClose }: { onClose: () => void }) {
  const user = useUser();
  const maxDays = user?.api_token_max_days ?? MAX_DAYS;
  const [name, nameInput] = useName();
  const [daysText, setDaysText] = useState(String(Math.min(DEFAULT_DAYS, maxDays)));
  const [reach, setReach] = useState<"all" | "limited">("all");
  const [form, setForm] = useState(blankGrantForm);
  const days = parseInteger(daysText.trim(), { min: 1, max: maxDays });
  const scope = reach === "limited" ? grantsOf(form) : null;
  const json = { name, expires_in_days: days ?? undefined, ...(scope !== null && { scope }) };
  const request = { method: "POST", path: "/tokens", json };
  const create = useAction({
    id: "token.create",
    refresh: SECURITY_QUERIES,
    request: (http) => send<CreatedApiToken>(http, request),
    done: (token) => `Created token ${token.name}`,
    fields: { "/name": name, "/expires_in_days": days },
    showsErrorInline: true,
  });
  if (create.result !== undefined) return <TokenSecret token={create.result} onClose={onClose} />;
  const daysError = days === null ? `Enter a number from 1 to ${maxDays}.` : null;
  const blocked = json.name === "" ? "Enter a name." : (daysError ?? (scope === null ? null : grantFormError(form)));
  return (
    <FormDialog
      onClose={onClose}
      title="Create API token"
      description="A token authenticates HTTP requests as you. It never has more permissions than you do."
      testId="create-token-dialog"
      submit={{
        children: "Create",
        disabledReason: blocked,
        "data-testid": "create-token-confirm",
      }}
      action={create}
      onSubmit={() => create.run()}
    >
      <div className="grid gap-4 sm:grid-cols-[1fr_9rem]">
        <InputField
          label="Name"
          help="A label, such as the program that uses it."
          autoFocus
          maxLength={100}
          error={create.fieldError("/name")}
          {...nameInput}
          data-testid="token-name"
        />
        <InputField
          label="Expires in (days)"
          error={daysError ?? create.fieldError("/expires_in_days")}
          inputMode="numeric"
          value={daysText}
          onValue={setDaysText}
          data-testid="token-days"
        />
      </div>
      <Choice
        label="Scope"
        name="token-scope"
        value={reach}
        options={[
          ["all", "All my permissions"],
          ["limited", "Limited"],
        ]}
        onChange={setReach}
      />
      {scope !== null && (
        <>
          <GrantFields form={form} onChange={setForm} />
          <RuleList label="The token is limited to" rules={scope.map(grantText)} testId="token-scope" />
        </>
      )}
      {blocked === null && user?.has_password && <CommandLine command={curl(request)} />}
    </FormDialog>
  );
}

function TokenSecret({ token, onClose }: { token: CreatedApiToken; onClose: () => void }) {
  return (
    <Dialog
      onClose={onClose}
      title={`Token ${token.name}`}
      description="Copy the token now. The cluster stores only its hash, so it cannot be shown again."
      testId="token-secret-dialog"
      footer={
        <Button tone="primary" onClick={onClose} data-testid="token-secret-done">
          Done
        </Button>
      }
    >
      <CommandLine label="Token" command={token.token} testId="token-secret" />
      <CommandLine
        label="To use it with curl or the vitrine command, set VITRINE_TOKEN to the token"
        command={curl({ method: "GET", path: "/topics", apiToken: true })}
      />
    </Dialog>
  );
}

export function RevokeTokenDialog({ token, onClose }: { token: ApiTokenRow; onClose: () => void }) {
  const request = { method: "DELETE", path: `/tokens/${encodeURIComponent(token.id)}` };
  const revoke = useAction({
    id: "token.revoke",
    refresh: SECURITY_QUERIES,
    request: (http) => send(http, request),
    done: () => `Revoked token ${token.name}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  return (
    <FormDialog
      onClose={onClose}
      title={`Revoke token ${token.name}`}
      description={`Programs that use this token of ${token.owner} lose access, and their open streams end.`}
      testId="revoke-token-dialog"
      submit={{
        children: "Revoke",
        tone: "danger",
        "data-testid": "revoke-token-confirm",
      }}
      action={revoke}
      onSubmit={() => revoke.run()}
    >
      <CommandLine command={curl(request)} />
    </FormDialog>
  );
}
