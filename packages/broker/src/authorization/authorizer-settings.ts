/** `authorizer.class.name`, `super.users` and `allow.everyone.if.no.acl.found`. Only start-up settings count (BA10). */
import { readPrincipal } from "@vitrine/core";
import type { AuthorizerSettings } from "@vitrine/security";

const STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

type Properties = ReadonlyMap<string, string>;

export function hasAuthorizer(properties: Properties): boolean {
  return setting(properties, "authorizer.class.name") !== "";
}

export function authorizerSettings(properties: Properties): AuthorizerSettings {
  const superUsers = setting(properties, "super.users").split(";");
  return {
    superUsers: new Set(superUsers.map((user) => user.trim()).filter((user) => user !== "")),
    allowIfNoAcl: setting(properties, "allow.everyone.if.no.acl.found").toLowerCase() === "true",
  };
}

/** Why a node cannot start with these settings, or null. */
export function authorizerSettingsError(properties: Properties): string | null {
  if (!hasAuthorizer(properties)) return null;
  const name = setting(properties, "authorizer.class.name");
  if (name !== STANDARD_AUTHORIZER)
    return `authorizer.class.name ${name} is not supported: use ${STANDARD_AUTHORIZER}, or leave it empty to allow everything`;
  const untyped = [...authorizerSettings(properties).superUsers].find((user) => readPrincipal(user) === null);
  return untyped === undefined ? null : `${untyped} in super.users has no principal type: write it as User:${untyped}`;
}

function setting(properties: Properties, name: string): string {
  return properties.get(name)?.trim() ?? "";
}
