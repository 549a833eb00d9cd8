/** AlterClientQuotas (KIP-546, KIP-612). Each entity changes atomically, and only changed values are written. */
import { canonicalAddress, type Rejection } from "@vitrine/core";
import type { AlterClientQuotasRequestEntryData } from "@vitrine/protocol/types";
import { CLIENT_QUOTAS, IP_QUOTAS, isQuotaEntityType, type QuotaKind, wireEntity } from "../configs/client-quotas.ts";
import type { Command, ReplyOf } from "../controller-types.ts";
import { type QuotaEntity, type QuotaEntityType, quotaKey } from "../image/image.ts";
import { type MetadataRecord, clientQuotaRecord } from "../image/records.ts";
import { type Control, Draft, errorFields, reject } from "./draft.ts";

/** Maximum quota entities, because every broker holds all of them in memory. */
const ENTITIES_MAX = 100_000;
/** Java's Integer.MAX_VALUE, and the float64 closest to Long.MAX_VALUE. */
const INTEGER_MAX = { int: 2 ** 31 - 1, long: 2 ** 63 };

export function alterClientQuotas(
  _control: Control,
  draft: Draft,
  { request }: Command<"alterClientQuotas">,
): ReplyOf<"alterClientQuotas"> {
  const target = request.validateOnly ? new Draft(draft.image, draft.at, draft.image.epoch) : draft;
  const seen = new Set<string>();
  return {
    throttleTimeMs: 0,
    entries: request.entries.map((entry) => ({
      ...errorFields(alterOne(target, entry, seen)),
      entity: entry.entity.map(({ entityType, entityName }) => ({ entityType, entityName })),
    })),
  };
}

function alterOne(draft: Draft, { entity: parts, ops }: AlterClientQuotasRequestEntryData, seen: Set<string>) {
  const entity = new Map<QuotaEntityType, string | null>();
  const problem = readEntity(parts, entity);
  if (problem) return problem;
  const at = quotaKey(entity);
  if (seen.has(at)) return reject("INVALID_REQUEST", `Ignoring duplicate entity ${shown(entity)}`);
  seen.add(at);
  const present = draft.image.clientQuotas.get(at)?.values;
  if (!present && draft.image.clientQuotas.size >= ENTITIES_MAX)
    return reject(
      "POLICY_VIOLATION",
      `The limit of ${ENTITIES_MAX} quota entities is reached: remove some quotas first.`,
    );
  const quotas = entity.has("ip") ? IP_QUOTAS : CLIENT_QUOTAS;
  const records: MetadataRecord[] = [];
  const keys = new Set<string>();
  for (const { key, value, remove } of ops) {
    if (keys.has(key))
      return reject(
        "INVALID_REQUEST",
        `Duplicate quota key ${key} not updating quota for this entity ${shown(entity)}`,
      );
    keys.add(key);
    const rejection = remove ? null : checkValue(quotas, key, value);
    if (rejection) return rejection;
    const old = present?.get(key);
    if (remove ? old === undefined : old === value) continue;
    records.push(clientQuotaRecord({ entity: wireEntity(entity), key, value: remove ? 0 : value, remove }));
  }
  draft.add(records);
  return null;
}

function readEntity(
  parts: AlterClientQuotasRequestEntryData["entity"],
  entity: Map<QuotaEntityType, string | null>,
): Rejection | null {
  if (parts.length === 0) return reject("INVALID_REQUEST", "Invalid empty client quota entity");
  for (const { entityType, entityName } of parts) {
    if (!isQuotaEntityType(entityType))
      return reject("INVALID_REQUEST", `Unhandled client quota entity type: ${entityType}`);
    if (entity.has(entityType))
      return reject("INVALID_REQUEST", `Invalid client quota entity, duplicate entity entry ${entityType}`);
    if (entityName === "") return reject("INVALID_REQUEST", `Empty ${entityType} not supported`);
    if (entityType === "ip" && entityName !== null && canonicalAddress(entityName) === null)
      return reject("INVALID_REQUEST", `${entityName} is not a valid IP address; host names are not resolved.`);
    entity.set(entityType, entityName);
  }
  if (entity.has("ip") && entity.size > 1)
    return reject(
      "INVALID_REQUEST",
      "Invalid client quota entity: an IP cannot be combined with a user or a client id.",
    );
  return null;
}

function checkValue(quotas: ReadonlyMap<string, QuotaKind>, key: string, value: number): Rejection | null {
  const kind = quotas.get(key);
  if (kind === undefined) return reject("INVALID_REQUEST", `Invalid configuration key ${key}`);
  if (!(value > 0)) return reject("INVALID_REQUEST", `Quota ${key} must be greater than 0`);
  if (kind === "fraction") return Number.isFinite(value) ? null : reject("INVALID_REQUEST", `${key} must be finite.`);
  if (value > INTEGER_MAX[kind])
    return reject(
      "INVALID_REQUEST",
      `Proposed value for ${key} is too large for ${kind === "int" ? "an INT" : "a LONG"}.`,
    );
  return Math.abs(value % 1) > 1e-6 ? reject("INVALID_REQUEST", `${key} cannot be a fractional value.`) : null;
}

function shown(entity: QuotaEntity): string {
  return [...entity].map(([type, name]) => `${type}=${name ?? "<default>"}`).join(", ");
}
