import { isProblem, type PutUserBody, type UserRow } from "@vitrine/api";
import type { Role } from "@vitrine/security/acl";
import { type ReactNode, useState } from "react";
import { useUser } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { userName } from "../../format/principal.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { ChangedMeanwhile } from "../../ui/changed-meanwhile.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { FormDialog } from "../../ui/dialog.tsx";
import { InputField } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { pathNameError } from "../../url/path-name.ts";
import { generatePassword, passwordError } from "../account/password.ts";
import { Choice } from "../../ui/choice.tsx";
import { SECURITY_QUERIES, send, userPath, userPreview } from "./security-http.ts";
import { Dependents, useTransfer } from "./user-dependents.tsx";
import { PasswordField, RoleField } from "./user-fields.tsx";

const NAME_LENGTH_MAX = 255;

interface UserDialogProps {
  user: UserRow;
  onClose: () => void;
}

export function CreateUserDialog({ users, onClose }: { users: readonly UserRow[]; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const [method, setMethod] = useState<"password" | "external">("password");
  const [password, setPassword] = useState(generatePassword);
  const [role, setRole] = useState<Role | null>("viewer");
  const name = userName(typed.trim());
  const nameError = users.some((user) => user.name === name)
    ? `User ${name} already exists.`
    : checkName(name, method === "password");
  const noAccount = role === null ? "Select a role: a user without a password exists only through ACLs." : null;
  const methodError = method === "password" ? passwordError(password) : noAccount;
  return (
    <PutUserDialog
      title="Create user"
      description="One account works for Kafka clients, the HTTP API and the console."
      confirm="Create"
      done={`Created user ${name}`}
      name={name}
      expects="none"
      body={{ ...(method === "password" && { password }), ...(role !== null && { role }) }}
      blocked={name === "" ? "Enter a name." : (nameError ?? methodError)}
      onClose={onClose}
    >
      {({ nameError: rejected }) => (
        <>
          <InputField
            label="Name"
            error={nameError ?? rejected}
            help={method === "external" ? "Exactly as in the identity provider's token or the certificate." : undefined}
            autoFocus
            autoCapitalize="none"
            value={typed}
            onValue={setTyped}
            data-testid="user-name"
          />
          <Choice
            label="Authentication"
            name="authentication"
            value={method}
            options={[
              ["password", "Password"],
              ["external", "SSO or client certificate"],
            ]}
            onChange={setMethod}
          />
          {method === "password" && <PasswordField password={password} onChange={setPassword} />}
          <RoleField role={role} onChange={setRole} />
        </>
      )}
    </PutUserDialog>
  );
}

function checkName(name: string, hasPassword: boolean): string | null {
  if (name === "*") return "* stands for all users in ACLs. Choose another name.";
  if (hasPassword && name.includes(":")) return "HTTP Basic authentication cannot send a name with a colon.";
  return pathNameError(name, NAME_LENGTH_MAX);
}

export function ChangeRoleDialog({ user, onClose }: UserDialogProps) {
  const [role, setRole] = useState(user.role);
  const isSelf = useUser()?.principal === user.principal;
  return (
    <PutUserDialog
      title={`Change the role of ${user.name}`}
      description="Replaces the ACLs of the current role. The user's other ACLs remain."
      confirm="Save"
      done={`Changed the role of ${user.name}`}
      name={user.name}
      body={{ role }}
      blocked={role === user.role ? "No changes to save." : null}
      onClose={onClose}
    >
      <RoleField role={role} onChange={setRole} />
      {isSelf && role !== "admin" && (
        <Notice tone="warn">This is your account. Only another administrator can restore your role.</Notice>
      )}
    </PutUserDialog>
  );
}

export function SetPasswordDialog({ user, onClose }: UserDialogProps) {
  const [password, setPassword] = useState(generatePassword);
  return (
    <PutUserDialog
      title={`Set the password of ${user.name}`}
      description="The user's console sessions end, and their Kafka clients need the new password."
      confirm="Set password"
      done={`Set the password of ${user.name}`}
      name={user.name}
      body={{ password }}
      blocked={passwordError(password)}
      onClose={onClose}
    >
      <PasswordField password={password} onChange={setPassword} />
    </PutUserDialog>
  );
}

interface PutUserProps {
  title: string;
  description: string;
  confirm: string;
  done: string;
  name: string;
  /** Whether the user must exist as previewed, or must not exist. PUT alone would create or change any. */
  expects?: "unchanged" | "none" | "any";
  body: PutUserBody;
  blocked: string | null;
  children: ReactNode | ((rejection: { nameError: string | null }) => ReactNode);
  onClose: () => void;
}

function PutUserDialog({
  confirm,
  done,
  name,
  expects = "unchanged",
  body,
  blocked,
  children,
  ...dialog
}: PutUserProps) {
  const request = {
    method: "PUT",
    path: userPath(name || "NAME"),
    json: body,
    headers: expects === "none" ? { "If-None-Match": "*" } : {},
  };
  const save = useAction({
    id: expects === "none" ? "user.create" : "user.change",
    ...(expects === "unchanged" && { preview: userPreview(name) }),
    refresh: SECURITY_QUERIES,
    request: (http, confirmed) => send<UserRow>(http, request, expects === "unchanged" ? confirmed.unchanged : {}),
    done: () => done,
    onDone: dialog.onClose,
    fields: { "/name": name },
    fieldOf: (problem) => (expects === "none" && isProblem(problem, "user-exists", "invalid-user") ? "/name" : null),
    showsErrorInline: true,
  });
  const user = save.preview?.data;
  const withoutSecret = { ...body, ...(body.password !== undefined && { password: "NEW_PASSWORD" }) };
  return (
    <FormDialog
      {...dialog}
      testId="user-dialog"
      submit={{
        children: confirm,
        disabledReason: blocked,
        "data-testid": "user-confirm",
      }}
      action={save}
      onSubmit={() => save.run()}
    >
      {user && (
        <ChangedMeanwhile
          settings={{ "the role": user.role ?? "none", "the user": user.disabled ? "disabled" : "enabled" }}
        />
      )}
      {typeof children === "function" ? children({ nameError: save.fieldError("/name") }) : children}
      <CommandLine command={curl({ ...request, json: withoutSecret })} />
    </FormDialog>
  );
}

export function UserStatusDialog({
  user: { name, disabled },
  isUnlisted = false,
  onClose,
}: {
  user: Pick<UserRow, "name" | "disabled">;
  isUnlisted?: boolean;
  onClose: () => void;
}) {
  const verb = disabled ? "Enable" : "Disable";
  const dependents = useTransfer(name);
  return (
    <PutUserDialog
      title={`${verb} user ${name}`}
      description={
        disabled
          ? "The user can authenticate again. Their earlier sessions and tokens stay invalid."
          : "Ends the user's sessions, tokens and connections, and rejects new ones. The password and ACLs remain."
      }
      confirm={`${verb} user`}
      done={`${verb}d user ${name}`}
      name={name}
      expects={isUnlisted ? "any" : "unchanged"}
      body={{ disabled: !disabled }}
      blocked={null}
      onClose={onClose}
    >
      {isUnlisted && (
        <Notice tone="warn" testId="unlisted-warning">
          Only the exact name {name} is blocked. Check it against the audit log, the identity provider or the
          certificate.
        </Notice>
      )}
      <Dependents {...dependents} />
    </PutUserDialog>
  );
}

export function DeleteUserDialog({ user: listed, onClose }: UserDialogProps) {
  const request = { method: "DELETE", path: userPath(listed.name) };
  const remove = useAction({
    id: "user.delete",
    preview: userPreview(listed.name),
    refresh: SECURITY_QUERIES,
    request: (http, { unchanged }) => send(http, request, unchanged),
    done: () => `Deleted user ${listed.name}`,
    onDone: onClose,
    showsErrorInline: true,
  });
  const user = remove.preview?.data ?? listed;
  const dependents = useTransfer(user.name);
  const isChecking = dependents.transfer.preview === undefined && dependents.transfer.previewError === null;
  const acls = plural(user.acl_count, "ACL");
  return (
    <TypedConfirmDialog
      name={user.name}
      noun="user"
      title={`Delete user ${user.name}`}
      description={
        user.mechanisms.length > 0
          ? `Deletes the password, ${acls} and all API tokens of this user, and ends their sessions.`
          : `Deletes ${acls} and all API tokens of this user. Except on an attached cluster, SSO and certificate logins with this name end until you create it again.`
      }
      confirm="Delete user"
      action={remove}
      blocked={isChecking ? "Checking what depends on this user." : null}
      command={curl(request)}
      testId="delete-user"
      onClose={onClose}
    >
      <Dependents {...dependents} />
    </TypedConfirmDialog>
  );
}
