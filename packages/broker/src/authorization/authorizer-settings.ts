/** The authorizer's settings. They are read only at start-up (BA10). */
import { readPrincipal, SERVICE_RESOURCES } from "@vitrine/core";
import { type AuthorizerSettings, groupRolesIn } from "@vitrine/security";

const STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const RESERVED = "vitrine.admin.resources";
const RESERVABLE = ["TOPIC", "GROUP", "TRANSACTIONAL_ID"] as const;

type Properties = ReadonlyMap<string, string>;

export function hasAuthorizer(properties: Properties): boolean {
  return setting(properties, "authorizer.class.name") !== "";
}

export function authorizerSettings(properties: Properties): AuthorizerSettings {
  const entries = [...(hasAuthorizer(properties) ? SERVICE_RESOURCES : []), ...listSetting(properties, RESERVED, ",")];
  const reserved = [...new Set(entries)].flatMap((entry) => readResource(entry) ?? []);
  const groupRoles = groupRolesIn(properties);
  return {
    superUsers: new Set(listSetting(properties, "super.users", ";")),
    allowIfNoAcl: setting(properties, "allow.everyone.if.no.acl.found").toLowerCase() === "true",
    ...(reserved.length > 0 && { reserved }),
    ...(groupRoles.size > 0 && { groupRoles }),
  };
}

/** Returns an error message if the settings are invalid, otherwise null. */
export function authorizerSettingsError(properties: Properties): string | null {
  if (!hasAuthorizer(properties)) return null;
  const name = setting(properties, "authorizer.class.name");
  if (name !== STANDARD_AUTHORIZER)
    return `authorizer.class.name ${name} is not supported: use ${STANDARD_AUTHORIZER}, or leave it empty to allow everything`;
  const invalid = listSetting(properties, RESERVED, ",").find((entry) => readResource(entry) === null);
  if (invalid !== undefined)
    return `${invalid} in ${RESERVED} is invalid: write ${RESERVABLE.join(":name, ")}:name; a final * makes the name a prefix`;
  const untyped = [...authorizerSettings(properties).superUsers].find((user) => readPrincipal(user) === null);
  return untyped === undefined ? null : `${untyped} in super.users has no principal type: write it as User:${untyped}`;
}

function readResource(entry: string) {
  const [, type, resourceName] = /^(\w+):(.*[^*]\*?)$/.exec(entry) ?? [];
  const resourceType = RESERVABLE.find((known) => known === type?.toUpperCase());
  return resourceType === undefined || resourceName === undefined ? null : { resourceType, resourceName };
}

function listSetting(properties: Properties, name: string, separator: string): string[] {
  return setting(properties, name)
    .split(separator)
    .flatMap((item) => item.trim() || []);
}

function setting(properties: Properties, name: string): string {
  return properties.get(name)?.trim() ?? "";
}
