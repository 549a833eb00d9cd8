/** The users and clients of `kafka-configs`: quotas and SCRAM credentials. */
import { compareText } from "@vitrine/core";
import type { Admin, ConfigChanges } from "@vitrine/kafka-client";
import { saltPassword } from "@vitrine/security/authentication";
import { CommandError } from "@vitrine/app-server/command-error";
import { type Entity, parseScramCredential } from "./config-arguments.ts";

/** Indexed by Kafka's numbers. */
const MECHANISMS = [null, "SCRAM-SHA-256", "SCRAM-SHA-512"];

const entityTypeOf = ({ type }: Entity) => (type === "user" ? "user" : "client-id");
const canHaveCredentials = (entities: readonly Entity[]) =>
  entities.every(({ type, name }) => type === "user" && name !== null);

export async function alterClientConfigs(admin: Admin, entities: readonly Entity[], changes: ConfigChanges) {
  const credentialCount = changes.filter(([key]) => MECHANISMS.includes(key)).length;
  if (credentialCount === 0) {
    const entity = entities.map((one) => ({ entityType: entityTypeOf(one), entityName: one.name ?? null }));
    const ops = changes.map(([key, value]) => {
      if (value === "" || !Number.isFinite(Number(value)))
        throw new CommandError(`${key} must be a quota with a numeric value, SCRAM-SHA-256 or SCRAM-SHA-512.`);
      return { key, value: Number(value), remove: value === null };
    });
    return admin.alterClientQuotas([{ entity, ops }]);
  }
  if (credentialCount < changes.length)
    throw new CommandError("Change quotas and SCRAM credentials in separate commands.");
  if (!canHaveCredentials(entities)) throw new CommandError("SCRAM credentials need one named user as the entity.");
  const name = entities[0]!.name!;
  const credentials = changes.map(([key, value]) => ({
    mechanism: MECHANISMS.indexOf(key),
    secret: value === null ? null : parseScramCredential(key, value),
  }));
  // A request can change only one mechanism of a user.
  for (const { mechanism, secret } of credentials) {
    const salted = secret && (await saltPassword(secret.password, mechanism, undefined, secret.iterations));
    if (salted === null) await admin.deleteScramCredentials([{ name, mechanism }]);
    else await admin.upsertScramCredentials([{ name, ...salted }]);
  }
}

export async function describeClientConfigs(admin: Admin, entities: readonly Entity[]): Promise<string[]> {
  const isSelected = (entityType: string, name: string | null) =>
    entities.some((one) => entityTypeOf(one) === entityType && (one.name === undefined || one.name === name));
  const quotas = (await admin.listClientQuotas())
    .filter(({ entity }) => entity.length === entities.length)
    .filter(({ entity }) => entity.every(({ entityType, entityName }) => isSelected(entityType, entityName)))
    .map(({ entity, values }) => {
      const userFirst = entity.toSorted((a, b) => compareText(b.entityType, a.entityType));
      const names = userFirst.map(({ entityType, entityName }) => {
        const label = entityType === "user" ? "user-principal" : entityType;
        return entityName === null ? `the default ${label}` : `${label} '${entityName}'`;
      });
      const limits = values.map(({ key, value }) => `${key}=${doubleText(value)}`).toSorted(compareText);
      return `Quota configs for ${names.join(", ")} are ${limits.join(", ")}`;
    });
  const credentials = canHaveCredentials(entities) ? await admin.listScramCredentials() : [];
  const byUser = Map.groupBy(
    credentials.filter(({ name }) => isSelected("user", name)),
    ({ name }) => name,
  );
  const users = Array.from(byUser, ([name, rows]) => {
    const mechanisms = rows.map(({ mechanism, iterations }) => `${MECHANISMS[mechanism]}=iterations=${iterations}`);
    return `SCRAM credential configs for user-principal '${name}' are ${mechanisms.join(", ")}`;
  });
  return [...quotas, ...users].toSorted(compareText);
}

/** Java's `Double.toString`, for a positive number. */
function doubleText(value: number): string {
  const text = value >= 1e-3 && value < 1e7 ? String(value) : value.toExponential().replace(/e\+?/, "E");
  return text.replace(/^\d+(?=E|$)/, "$&.0");
}
