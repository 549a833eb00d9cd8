/** The settings that give roles to an identity provider's groups (AC17). */
import { type Role, ROLES } from "./roles.ts";

export const ROLE_GROUP_SETTINGS: readonly string[] = ROLES.map(settingOf);

/** Each group's highest role. */
export function groupRolesIn(properties: ReadonlyMap<string, string>): Map<string, Role> {
  return new Map(ROLES.flatMap((role) => groupsIn(properties.get(settingOf(role)) ?? "").map((name) => [name, role])));
}

/** Commas separate the names, unless there is a semicolon or they are LDAP names, which contain commas. */
export function groupsIn(text: string): string[] {
  return text.split(/[;=]/.test(text) ? ";" : ",").flatMap((name) => name.trim() || []);
}

function settingOf(role: Role): string {
  return `vitrine.oidc.${role}.groups`;
}
