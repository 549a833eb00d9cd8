/** Validates the `users` and `acls` of an init document. Messages never quote a password. */
import type { AclBody } from "@vitrine/api";
import { ACL_OPERATION_CODES, ACL_PATTERN_CODES, ACL_PERMISSION_CODES, ACL_RESOURCE_CODES } from "@vitrine/core";
import { aclNames, ownValue } from "@vitrine/core";
import { ROLES } from "@vitrine/security";
import type { DeclaredAcl, DeclaredUser, InitSource } from "./declared-state.ts";
import type { YamlValue } from "./yaml-value.ts";

export const PASSWORD_CHARACTERS_MIN = 8;

export function parseUser(item: YamlValue, { env, skipsUser }: InitSource): DeclaredUser {
  const fields = item.fields(["name"], ["password", "password_env", "role"]);
  const [inline, variable] = [fields.get("password"), fields.get("password_env")];
  if (item.isMapping && (inline === undefined) === (variable === undefined))
    item.fail("needs either password or password_env");
  const name = variable?.text() ?? "";
  const password = inline?.text() ?? ownValue(env, name) ?? "";
  const user = fields.get("name")?.text() ?? "";
  if (password.length < PASSWORD_CHARACTERS_MIN && !skipsUser?.(user)) {
    const rule = `must have at least ${PASSWORD_CHARACTERS_MIN} characters`;
    inline?.fail(rule);
    variable?.fail(`names the environment variable ${name}, which ${password === "" ? "is not set or empty" : rule}`);
  }
  const given = fields.get("role")?.text();
  const role = ROLES.find((known) => known === given) ?? null;
  if (role === null) fields.get("role")?.fail(`must be one of ${ROLES.join(", ")}, not ${given}`);
  return { at: item.at, name: user, password, role };
}

export function parseAcl(item: YamlValue): DeclaredAcl {
  const optional = ["resource_name", "pattern_type", "permission", "host"];
  const fields = item.fields(["principal", "resource_type", "operation"], optional);
  const oneOf = <Name extends string>(field: string, names: readonly Name[]) =>
    fields.get(field)?.oneOf(names) as Name | undefined;
  const principal = fields.get("principal")?.text() ?? "";
  if (!/^[^:]+:./.test(principal)) fields.get("principal")?.fail(`must look like User:billing, not ${principal}`);
  const resourceType = oneOf("resource_type", aclNames(ACL_RESOURCE_CODES)) ?? "CLUSTER";
  const name = fields.get("resource_name")?.text();
  if (resourceType !== "CLUSTER" && !name) item.fail("needs resource_name; * is every resource");
  const acl: AclBody = {
    principal,
    resource_type: resourceType,
    ...(name !== undefined && { resource_name: name }),
    pattern_type: oneOf("pattern_type", aclNames(ACL_PATTERN_CODES)) ?? "LITERAL",
    operation: oneOf("operation", aclNames(ACL_OPERATION_CODES)) ?? "READ",
    permission: oneOf("permission", aclNames(ACL_PERMISSION_CODES)) ?? "ALLOW",
    host: fields.get("host")?.text() ?? "*",
  };
  return { at: item.at, acl };
}
