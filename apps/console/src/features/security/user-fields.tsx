import { aclsOfRole, type Role, ROLES } from "@vitrine/security/acl";
import { Button } from "../../ui/button.tsx";
import { CopyButton } from "../../ui/command-line.tsx";
import { Field } from "../../ui/field.tsx";
import { generatePassword, PASSWORD_RULE } from "../account/password.ts";
import { Choice } from "../../ui/choice.tsx";
import { grantText } from "./acl-text.ts";
import { RuleList } from "./rule-list.tsx";

const roleDescriptions: Readonly<Record<Role | "", string>> = {
  "": "No preset: the user can do only what individual ACLs allow.",
  viewer: "Reads all records and sees the whole cluster, but changes nothing.",
  operator: "Also produces, and manages topics, consumer groups and schemas.",
  admin: "Also manages users, ACLs, connectors, reassignments and broker processes.",
};

/** Selects a preset and lists the ACLs that it stands for. */
export function RoleField({ role, onChange }: { role: Role | null; onChange: (role: Role | null) => void }) {
  const rules = (role === null ? [] : aclsOfRole(role, "")).map(
    ({ permission, operation, resourceType, resourceName, patternType }) =>
      `${permission} ${grantText({ operation, resource_type: resourceType, resource_name: resourceName, pattern_type: patternType })}`,
  );
  return (
    <div className="flex flex-col gap-2">
      <Choice<Role | "">
        label="Role"
        name="role"
        value={role ?? ""}
        options={[["", "none"], ...ROLES.map((one) => [one, one] as const)]}
        onChange={(next) => onChange(next === "" ? null : next)}
      />
      <p className="text-xs text-ink-3">{roleDescriptions[role ?? ""]}</p>
      <RuleList label="ACLs of this role" rules={rules} testId="role-acls" />
    </div>
  );
}

/** A password for another user. It is visible, because the administrator has to pass it on. */
export function PasswordField({ password, onChange }: { password: string; onChange: (password: string) => void }) {
  return (
    <Field label="Password" help={`${PASSWORD_RULE} Copy it now: it cannot be shown later.`}>
      {(aria) => (
        <div className="flex items-center gap-2">
          <input
            {...aria}
            className="field mono w-full min-w-0 flex-1"
            autoComplete="off"
            autoCapitalize="none"
            spellCheck={false}
            value={password}
            onChange={(event) => onChange(event.target.value)}
            data-testid="user-password"
          />
          <CopyButton text={password} label="Copy password" />
          <Button onClick={() => onChange(generatePassword())} data-testid="user-password-generate">
            Generate
          </Button>
        </div>
      )}
    </Field>
  );
}
