import type { Uuid } from "@vitrine/core";
import type { ApiName } from "@vitrine/protocol/types";
import type { Request } from "./servers.ts";

export interface ProbeContext {
  readonly ids: ReadonlyMap<string, Uuid>;
  /** Topics that a Metadata request may create. They are new for each ACL set. */
  readonly autoTopics: readonly string[];
}

/** Returns the requests for one version, by label. */
export type Probe<Name extends ApiName> = (version: number, context: ProbeContext) => Record<string, Request<Name>>;
