/** The ids that deleted `_schemas` topics had assigned. Running serializers have cached them (SR4). */
import { LruMap } from "@vitrine/core";
import type { SchemaSource } from "../budget/schema-source.ts";
import type { SchemaContent } from "../types.ts";
import { guidOf } from "./guid.ts";
import type { RegistryState } from "./registry-state.ts";

interface Registry {
  readonly state: RegistryState;
  sourceOf(context: string, content: SchemaContent): SchemaSource | string;
}

/** A schema that is evicted gets a new id. Its old one is still not reused. */
const SCHEMAS_MAX = 100_000;

export class RetiredIds {
  readonly #byIdentity = new LruMap<string, number>(SCHEMAS_MAX);
  readonly #maxByContext = new LruMap<string, number>(SCHEMAS_MAX);

  addAll(registry: Registry): void {
    for (const context of registry.state.contexts()) {
      this.#maxByContext.put(context, this.#idMax(registry, context));
      for (const { id, content } of registry.state.schemas(context))
        this.#byIdentity.put(identityOf(registry, context, content), id);
    }
  }

  /** For a schema that the registry lacks: its former id, unless an import has taken that, or else an unused one. */
  idFor(registry: Registry, context: string, content: SchemaContent): number {
    const former = this.#maxByContext.get(context) && this.#byIdentity.get(identityOf(registry, context, content));
    return former && !registry.state.schema(context, former) ? former : this.#idMax(registry, context) + 1;
  }

  #idMax({ state }: Registry, context: string): number {
    return Math.max(state.idMax(context), this.#maxByContext.get(context) ?? 0);
  }
}

/** Covers the referenced schemas, because their subjects and versions can name others in the next topic. */
function identityOf(registry: Registry, context: string, content: SchemaContent): string {
  const source = registry.sourceOf(context, content);
  return `${context} ${guidOf(content)} ${typeof source === "string" ? "" : source.digest}`;
}
