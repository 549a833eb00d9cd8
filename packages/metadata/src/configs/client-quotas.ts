/** Client quotas (KIP-13, 55, 124, 546, 599, 612): the supported quota keys, and DescribeClientQuotas. */
import { errorCode, type ErrorName, InvariantViolation } from "@vitrine/core";
import type {
  ClientQuotaRecordEntityData,
  DescribeClientQuotasRequest,
  DescribeClientQuotasRequestComponentData,
  DescribeClientQuotasResponse,
} from "@vitrine/protocol/types";
import type { MetadataImage, QuotaEntity, QuotaEntityType } from "../image/image.ts";
import type { RecordOf } from "../image/records.ts";

/**
 * Quotas of a user, a client id or both: bytes per second, percent of a thread, and partitions created or deleted per
 * second.
 */
export const CLIENT_QUOTAS: ReadonlyMap<string, QuotaKind> = new Map([
  ["producer_byte_rate", "long"],
  ["consumer_byte_rate", "long"],
  ["request_percentage", "fraction"],
  ["controller_mutation_rate", "fraction"],
]);

/** Quotas of an address: connections per second. */
export const IP_QUOTAS: ReadonlyMap<string, QuotaKind> = new Map([["connection_creation_rate", "int"]]);

/** Kafka's type of a quota's value. */
export type QuotaKind = "int" | "long" | "fraction";

const ENTITY_TYPES: readonly QuotaEntityType[] = ["user", "client-id", "ip"];

export function isQuotaEntityType(item: string): item is QuotaEntityType {
  return ENTITY_TYPES.some((type) => type === item);
}

/** An entity in the form used by records and responses. */
export function wireEntity(entity: QuotaEntity): ClientQuotaRecordEntityData[] {
  return [...entity].map(([entityType, entityName]) => ({ entityType, entityName }));
}

/** Reads the entity of a quota record. */
export function quotaEntity(record: RecordOf<"ClientQuotaRecord">): QuotaEntity {
  const entity = new Map<QuotaEntityType, string | null>();
  for (const { entityType, entityName } of record.entity) {
    if (!isQuotaEntityType(entityType))
      throw new InvariantViolation(
        `the metadata log contains a quota for the unknown entity type ${entityType}: it was written by a ` +
          "newer version of Vitrine; start that version",
      );
    entity.set(entityType, entityName);
  }
  return entity;
}

const EXACT = 0;
const DEFAULT = 1;
const ANY = 2;

/** All quotas that match the filter. A strict filter matches only entities without further components. */
export function describeClientQuotas(
  image: MetadataImage,
  request: DescribeClientQuotasRequest,
): DescribeClientQuotasResponse {
  const problem = checkFilter(request.components);
  if (problem)
    return { throttleTimeMs: 0, errorCode: errorCode(problem.error), errorMessage: problem.message, entries: null };
  const entries = [];
  for (const { entity, values } of image.clientQuotas.values()) {
    if (request.strict && entity.size !== request.components.length) continue;
    if (!request.components.every((component) => matches(entity, component))) continue;
    entries.push({ entity: wireEntity(entity), values: [...values].map(([key, value]) => ({ key, value })) });
  }
  return { throttleTimeMs: 0, errorCode: 0, errorMessage: "", entries };
}

function matches(entity: QuotaEntity, { entityType, matchType, match }: DescribeClientQuotasRequestComponentData) {
  if (!isQuotaEntityType(entityType) || !entity.has(entityType)) return false;
  const name = entity.get(entityType) ?? null;
  return matchType === ANY || (matchType === DEFAULT ? name === null : name === match);
}

function checkFilter(
  components: readonly DescribeClientQuotasRequestComponentData[],
): { error: ErrorName; message: string } | null {
  const invalid = (message: string) => ({ error: "INVALID_REQUEST", message }) as const;
  const seen = new Set<string>();
  for (const { entityType, matchType, match } of components) {
    if (entityType === "") return invalid("Invalid empty entity type.");
    if (seen.has(entityType)) return invalid(`Entity type ${entityType} cannot appear more than once in the filter.`);
    seen.add(entityType);
    if (!isQuotaEntityType(entityType))
      return { error: "UNSUPPORTED_VERSION", message: `Unsupported entity type ${entityType}.` };
    if (matchType !== EXACT && matchType !== DEFAULT && matchType !== ANY)
      return invalid(`Unknown match type ${matchType}: use 0 (exact), 1 (default) or 2 (any).`);
    if (matchType === EXACT && match === null)
      return invalid("The filter requests an exact match but specifies no name.");
    if (matchType !== EXACT && match !== null)
      return invalid(`The filter specifies the name ${match} but does not request an exact match.`);
  }
  if (seen.has("ip") && seen.size > 1)
    return invalid("Invalid entity filter component combination, specified both IP and user or client id.");
  return null;
}
