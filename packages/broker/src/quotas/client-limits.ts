/** Resolves which quota applies to a client and which clients share it. Pure. */
import type { MetadataImage } from "@vitrine/metadata";
import { type QuotaEntity, quotaKey, type QuotaEntityType } from "@vitrine/metadata";

export const QUOTA_NAMES = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
] as const;
export type QuotaName = (typeof QUOTA_NAMES)[number];

export interface ClientLimit {
  readonly bound: number;
  /** Clients with the same key share the quota. */
  readonly sharedBy: string;
  /** Whether the quota covers all client ids of a user. */
  readonly isUserQuota: boolean;
}

/** The identity to which quotas apply. */
export interface QuotaClient {
  /** Name of the principal. */
  readonly user: string;
  readonly clientId: string;
}

type Part = "name" | "default" | "none";

/** Kafka's order of precedence, most specific first (Q3). */
const LEVELS: readonly (readonly [user: Part, clientId: Part])[] = [
  ["name", "name"],
  ["name", "default"],
  ["name", "none"],
  ["default", "name"],
  ["default", "default"],
  ["default", "none"],
  ["none", "name"],
  ["none", "default"],
];

/** The client quotas defined in a metadata image. */
export class ClientLimits {
  readonly #quotas: MetadataImage["clientQuotas"];
  /** The levels at which a quota is defined. Skipping the others saves lookups on every request. */
  readonly #levels: typeof LEVELS;

  constructor(quotas: MetadataImage["clientQuotas"]) {
    this.#quotas = quotas;
    const partOf = (entity: QuotaEntity, type: QuotaEntityType): Part =>
      entity.has(type) ? (entity.get(type) === null ? "default" : "name") : "none";
    this.#levels = LEVELS.filter(([user, clientId]) =>
      quotas.values().some(({ entity }) => partOf(entity, "user") === user && partOf(entity, "client-id") === clientId),
    );
  }

  /** Returns null if no quota applies. A user quota is shared by all client ids of that user. */
  of(name: QuotaName, { user, clientId }: QuotaClient): ClientLimit | null {
    for (const [userPart, clientPart] of this.#levels) {
      const entity = new Map<QuotaEntityType, string | null>();
      if (userPart !== "none") entity.set("user", userPart === "name" ? user : null);
      if (clientPart !== "none") entity.set("client-id", clientPart === "name" ? clientId : null);
      const bound = this.#quotas.get(quotaKey(entity))?.values.get(name);
      if (bound === undefined) continue;
      const sharedBy = JSON.stringify([userPart === "none" ? "" : user, clientPart === "none" ? "" : clientId]);
      return { bound, sharedBy, isUserQuota: clientPart === "none" };
    }
    return null;
  }
}
