/**
 * The keys of `_schemas`. Members are in Confluent's order, because compaction compares bytes and another registry that
 * runs on a copy of the topic must write the same keys.
 */
export type RegistryKey =
  | { readonly keytype: "SCHEMA"; readonly subject: string; readonly version: number }
  /** A null subject is the global scope. */
  | { readonly keytype: "CONFIG" | "MODE"; readonly subject: string | null }
  | { readonly keytype: "DELETE_SUBJECT" | "CLEAR_SUBJECT"; readonly subject: string }
  | { readonly keytype: "CONTEXT"; readonly context: string };

const TENANT = "default";

export function formatKey(key: RegistryKey): string {
  switch (key.keytype) {
    case "SCHEMA":
      return JSON.stringify({ keytype: key.keytype, subject: key.subject, version: key.version, magic: 1 });
    case "CONTEXT":
      return JSON.stringify({ keytype: key.keytype, tenant: TENANT, context: key.context, magic: 0 });
    default:
      return JSON.stringify({ keytype: key.keytype, subject: key.subject, magic: 0 });
  }
}

/** Returns null for NOOP and unsupported keys, whose records are ignored. */
export function parseKey(json: unknown): RegistryKey | null {
  if (typeof json !== "object" || json === null) return null;
  const { keytype, subject, version, context }: Record<string, unknown> = { ...json };
  switch (keytype) {
    case "SCHEMA":
      return typeof subject === "string" && typeof version === "number" ? { keytype, subject, version } : null;
    case "CONFIG":
    case "MODE":
      return { keytype, subject: typeof subject === "string" ? subject : null };
    case "DELETE_SUBJECT":
    case "CLEAR_SUBJECT":
      return typeof subject === "string" ? { keytype, subject } : null;
    case "CONTEXT":
      return typeof context === "string" ? { keytype, context } : null;
    default:
      return null;
  }
}
