import type { AclRow, AclsReply } from "@vitrine/api";
import type { AclPermission } from "@vitrine/core";
import { type ReactNode, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { userPrincipal } from "../../format/principal.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField, SelectField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { oneOf } from "../../url/search.ts";
import { aclRowText } from "./acl-text.ts";
import { GrantFields } from "./grant-fields.tsx";
import { blankGrantForm, grantFormError, grantsOf } from "./grant-form.ts";
import { RuleList } from "./rule-list.tsx";
import { addAclsRequest, deleteAclRequest, SECURITY_QUERIES, send, useUsers } from "./security-http.ts";
import { UserInput } from "./user-input.tsx";

/** Builds ACLs for one user from a shortcut or from single operations. */
export function AddAclsDialog({ initialUser, onClose }: { initialUser: string; onClose: () => void }) {
  const [user, setUser] = useState(initialUser);
  const [form, setForm] = useState(blankGrantForm);
  const [chosenPermission, setPermission] = useState<AclPermission>("ALLOW");
  const [host, setHost] = useState("");
  const isCustom = form.kind === "custom";
  const common = {
    principal: userPrincipal(user),
    permission: isCustom ? chosenPermission : "ALLOW",
    host: host.trim() || "*",
  };
  const users = useUsers().data?.data;
  const isMissing =
    user.trim() !== "" &&
    common.principal !== "User:*" &&
    users?.every(({ principal }) => principal !== common.principal);
  const blocked = user.trim() === "" ? "Enter a user." : grantFormError(form);
  const acls = blocked === null ? grantsOf(form).map((grant) => ({ ...common, ...grant })) : [];
  return (
    <ConfirmAclsDialog acls={acls} blocked={blocked} onClose={onClose}>
      <UserInput
        help="* means all users."
        autoFocus
        value={user}
        onChange={(event) => setUser(event.target.value)}
        data-testid="add-acls-user"
      />
      {isMissing && (
        <Notice tone="warn" testId="add-acls-missing-user">
          {common.principal} does not exist. Check the spelling: the ACLs apply once you create this user, or if SSO or
          a certificate gives exactly this name.
        </Notice>
      )}
      <GrantFields form={form} onChange={setForm} />
      <div className="grid gap-4 sm:grid-cols-[1fr_9rem]">
        <InputField
          label="Client IP address (optional)"
          help="One address. Host names and ranges never match."
          value={host}
          onValue={setHost}
          data-testid="add-acls-host"
        />
        {isCustom && (
          <SelectField
            label="Permission"
            value={chosenPermission}
            onValue={(value) => setPermission(oneOf(value, ["ALLOW", "DENY"]))}
            data-testid="add-acls-permission"
            options={["ALLOW", "DENY"]}
          />
        )}
      </div>
    </ConfirmAclsDialog>
  );
}

interface ConfirmAclsProps {
  acls: readonly AclRow[];
  blocked?: string | null;
  /** The fields that define the ACLs. */
  children?: ReactNode;
  onClose: () => void;
}

/** Shows exactly which ACLs will be added, and adds them. */
export function ConfirmAclsDialog({ acls, blocked = null, children, onClose }: ConfirmAclsProps) {
  const request = addAclsRequest(acls);
  const add = useAction({
    id: "acl.add",
    refresh: SECURITY_QUERIES,
    request: (http) => send<AclsReply>(http, request),
    // Some may have existed already.
    done: () => `Saved ${plural(acls.length, "ACL")}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  return (
    <FormDialog
      onClose={onClose}
      title="Add ACLs"
      description="ACLs apply to Kafka clients, the HTTP API and the console. A DENY overrides every ALLOW."
      testId="add-acls-dialog"
      submit={{
        children: acls.length === 0 ? "Add" : `Add ${plural(acls.length, "ACL")}`,
        mutates: true,
        requires: ADMINISTRATOR,
        disabledReason: blocked,
        "data-testid": "add-acls-confirm",
      }}
      action={add}
      onSubmit={() => add.run()}
    >
      {children}
      <RuleList label="ACLs to add" rules={acls.map(aclRowText)} testId="add-acls-preview" />
      {acls.some(makesAdministrator) && (
        <Notice tone="warn" testId="add-acls-warning">
          ALTER on the cluster makes the user an administrator, who can change every ACL and manage users.
        </Notice>
      )}
      {acls.some(({ resource_name }) => resource_name === "*") && children === undefined && (
        <Notice tone="warn">The name * matches every resource of this type.</Notice>
      )}
      {acls.length > 0 && <CommandLine command={curl(request)} />}
    </FormDialog>
  );
}

function makesAdministrator({ permission, resource_type, operation }: AclRow): boolean {
  return permission === "ALLOW" && resource_type === "CLUSTER" && (operation === "ALTER" || operation === "ALL");
}

export function DeleteAclDialog({ acl, onClose }: { acl: AclRow; onClose: () => void }) {
  const request = deleteAclRequest(acl);
  const remove = useAction({
    id: "acl.delete",
    refresh: SECURITY_QUERIES,
    request: (http) => send<AclsReply>(http, request),
    done: ({ acls }) => (acls.length === 0 ? "The ACL was already deleted" : "ACL deleted"),
    onDone: onClose,
    showsErrorInline: true,
  });
  return (
    <FormDialog
      onClose={onClose}
      title="Delete ACL"
      description={
        acl.permission === "ALLOW"
          ? "Clients that depend on it lose access immediately."
          : "Access that it denies becomes possible if another ACL allows it."
      }
      testId="delete-acl-dialog"
      submit={{
        children: "Delete ACL",
        tone: "danger",
        "data-testid": "delete-acl-confirm",
      }}
      action={remove}
      onSubmit={() => remove.run()}
    >
      <RuleList label="ACL to delete" rules={[aclRowText(acl)]} testId="delete-acl-preview" />
      <CommandLine command={curl(request)} />
    </FormDialog>
  );
}
