import { EXTENSIONS } from "./capabilities.ts";
import type { Engine } from "./engine.ts";

const ALL_EXTENSIONS: Engine["extensions"] = new Set(EXTENSIONS);

/** The base of an engine that has all of a Vitrine cluster's metadata in this process, and so has nothing to fetch. */
export class LocalEngine implements Partial<Engine> {
  readonly kind: Engine["kind"] = "embedded";
  readonly isReadOnly: boolean = false;
  readonly visibility: Engine["visibility"] = undefined;
  readonly extensions = ALL_EXTENSIONS;
  readonly history: Engine["history"] = null;
  readonly losses: Engine["losses"] = null;
  readonly discards: Engine["discards"] = null;
  readonly auditLog: Engine["auditLog"] = null;
  readonly membership: Engine["membership"] = null;
  readonly cache: Engine["cache"] = null;
  readonly connections: Engine["connections"] = null;

  outage(): ReturnType<Engine["outage"]> {
    return null;
  }

  isQuorumUnknown(): boolean {
    return false;
  }

  hasCaughtUp(): boolean {
    return true;
  }

  refreshMetadata(_topics: readonly string[] | null, _attempt: "first" | "retry"): void {}

  reloadMetadata(_topics: readonly string[] | null): Promise<boolean> {
    return Promise.resolve(true);
  }

  loadTopics(_names: readonly string[] | null): Promise<boolean> {
    return Promise.resolve(true);
  }
}
