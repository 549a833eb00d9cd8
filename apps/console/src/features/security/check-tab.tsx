import { useQuery } from "@tanstack/react-query";
import type { AccessCheckReply, AclRow } from "@vitrine/api";
import { type AclOperation, type AclResourceType, CLUSTER_RESOURCE } from "@vitrine/core";
import { OPERATIONS_OF } from "@vitrine/security/acl";
import { type FormEvent, useState } from "react";
import { permissionText } from "../../access/permission.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { userName, userPrincipal } from "../../format/principal.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { oneOf, type Search } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { ConfirmAclsDialog } from "./acl-dialogs.tsx";
import { aclRowText } from "./acl-text.ts";
import { resourceLabel, resourceTypeOptions } from "./grant-fields.tsx";
import { RESOURCE_TYPES } from "./grant-form.ts";
import { NotSupported, RequestFailure } from "./request-state.tsx";
import { RuleList } from "./rule-list.tsx";
import { SECURITY_QUERIES } from "./security-http.ts";
import { SuggestedAcl } from "./suggested-acl.tsx";
import { UserInput } from "./user-input.tsx";

/** The field names are also the URL's query parameters. */
type AccessQuery = Readonly<{
  user: string;
  operation: AclOperation;
  type: AclResourceType;
  name: string;
  host: string;
}>;

function questionOf({ user = "", name = "", host = "", ...search }: Search): AccessQuery {
  const type = oneOf(search["type"], RESOURCE_TYPES);
  const operations = OPERATIONS_OF[type];
  const operation = operations.find((one) => one === search["operation"]) ?? operations[0]!;
  return { user, operation, type, name, host };
}

function isComplete({ user, type, name }: AccessQuery): boolean {
  return user.trim() !== "" && (type === "CLUSTER" || name !== "");
}

/** Checks whether a user may perform an operation. The input is in the URL, so the result can be linked. */
export function CheckTab() {
  const [search, change] = useViewState();
  const submitted = questionOf(search);
  // The other tabs learn this from their first request, but here the user would fill in the form for nothing.
  if (useIsAttached())
    return (
      <NotSupported
        what="access checks"
        reason="An attached cluster evaluates its own ACLs and does not report its decisions."
      />
    );
  return (
    <>
      <QuestionForm submitted={submitted} onCheck={(question) => change(question, { push: true })} />
      {isComplete(submitted) && <Result question={submitted} />}
    </>
  );
}

function QuestionForm({ submitted, onCheck }: { submitted: AccessQuery; onCheck: (question: AccessQuery) => void }) {
  // Edits belong to the question in the URL, so Back and Forward replace them without moving the focus.
  const submittedKey = JSON.stringify(submitted);
  const [edit, setEdit] = useState({ submittedKey, form: submitted });
  if (edit.submittedKey !== submittedKey) setEdit({ submittedKey, form: submitted });
  const { form } = edit;
  const input = (field: keyof AccessQuery) => ({
    value: form[field],
    onChange: (event: { target: { value: string } }) =>
      setEdit({ submittedKey, form: questionOf({ ...form, [field]: event.target.value }) }),
    "data-testid": `check-${field}`,
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    onCheck(form);
  };
  return (
    <Panel>
      <form onSubmit={submit} className="grid items-end gap-4 sm:grid-cols-2 xl:grid-cols-[repeat(5,1fr)_auto]">
        <UserInput required placeholder="billing" {...input("user")} />
        <SelectField label="Operation" {...input("operation")} options={OPERATIONS_OF[form.type]} />
        <SelectField label="Resource type" {...input("type")} options={resourceTypeOptions} />
        <InputField
          label={resourceLabel(form.type)}
          required
          placeholder="orders"
          {...input("name")}
          {...(form.type === "CLUSTER" && { value: CLUSTER_RESOURCE, readOnly: true })}
        />
        <InputField label="Client IP address (optional)" {...input("host")} />
        <Button tone="primary" type="submit" data-testid="check-submit">
          Check
        </Button>
      </form>
    </Panel>
  );
}

function Result({ question }: { question: AccessQuery }) {
  const { user, operation, type, name, host } = question;
  const query = new URLSearchParams({
    principal: userPrincipal(user),
    operation,
    resource_type: type,
    resource_name: type === "CLUSTER" ? CLUSTER_RESOURCE : name,
    ...(host.trim() !== "" && { host: host.trim() }),
  });
  const path = `/acls/check?${query}`;
  const check = useQuery({
    queryKey: [...SECURITY_QUERIES, path],
    queryFn: ({ signal }) => http.json<AccessCheckReply>("GET", path, { signal }),
    staleTime: 0,
    refetchInterval: ({ state }) => state.status !== "error" && 3_000,
  });
  const [proposed, setProposed] = useState<AclRow | null>(null);
  if (check.isError) return <RequestFailure what="access checks" error={check.error} />;
  const result = check.data;
  return (
    <Panel>
      <div className="flex flex-col gap-3">
        <div role="status" data-testid="check-result" data-allowed={result?.allowed}>
          {result === undefined ? (
            <p className="text-sm text-ink-2">Checking.</p>
          ) : (
            <>
              <p className="text-base wrap-anywhere">
                <Status tone={result.allowed ? "good" : "bad"} soft className="mr-2">
                  {result.allowed ? "Allowed" : "Denied"}
                </Status>
                <strong className="font-semibold">{userName(user)}</strong> {result.allowed ? "has" : "does not have"}{" "}
                {permissionText(question)}
              </p>
              <p className="mt-1 text-sm wrap-anywhere text-ink-2">{result.explanation}</p>
            </>
          )}
        </div>
        {result?.acl && <RuleList label="Deciding ACL" rules={[aclRowText(result.acl)]} testId="check-acl" />}
        {result?.suggested_acl && <SuggestedAcl acl={result.suggested_acl} onAdd={setProposed} />}
        <CommandLine command={curl({ method: "GET", path })} />
      </div>
      {proposed && <ConfirmAclsDialog acls={[proposed]} onClose={() => setProposed(null)} />}
    </Panel>
  );
}
