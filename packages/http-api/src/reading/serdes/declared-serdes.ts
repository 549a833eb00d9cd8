/** Derives serdes from SQL's commands (RS3). Their JSON is permanent, and only the SQL process loads its package. */
import type { SerdeName, TopicSerdes } from "@vitrine/api";

interface Source {
  readonly name: string;
  readonly topic: string;
  readonly columns: readonly { readonly role: string; readonly type: { readonly kind: string } }[];
  readonly keyFormat: { readonly name: string };
  readonly valueFormat: { readonly name: string };
  readonly window: { readonly type: string } | null;
}

/** The changes that affect sources. */
type Change =
  | { readonly kind: "create" | "alter"; readonly source: Source }
  | { readonly kind: "query"; readonly query: { readonly createsSink: boolean; readonly plan: { sink: Source } } }
  | { readonly kind: "drop"; readonly sources: readonly string[] };

const NUMBERS = new Map<string | undefined, SerdeName>([
  ["INTEGER", "int"],
  ["BIGINT", "long"],
  ["DOUBLE", "double"],
]);
const SOURCES_MAX = 10_000;

export class DeclaredSerdes {
  /** By source name, oldest first. */
  readonly #sources = new Map<string, { readonly topic: string; readonly serdes: TopicSerdes }>();
  #revision = 0;

  of(topic: string): TopicSerdes | undefined {
    return [...this.#sources.values()].findLast((source) => source.topic === topic)?.serdes;
  }

  apply(command: string): void {
    try {
      const { revision, change } = JSON.parse(command) as { revision: number; change: Change };
      // The command lost a race with another server's, or was already applied.
      if (revision !== this.#revision) return;
      this.#revision++;
      if (change.kind === "create" || change.kind === "alter") this.#declare(change.source);
      else if (change.kind === "query" && change.query.createsSink) this.#declare(change.query.plan.sink);
      else if (change.kind === "drop") for (const name of change.sources) this.#sources.delete(name);
    } catch {
      // The SQL service reports an invalid command. It must not fail searches too.
    }
  }

  #declare({ name, topic, columns, keyFormat, valueFormat, window }: Source): void {
    const serdeOf = (role: string, format: Source["keyFormat"]) =>
      (format.name === "KAFKA" && NUMBERS.get(columns.find((column) => column.role === role)?.type.kind)) || "auto";
    const serdes: TopicSerdes = {
      key: serdeOf("key", keyFormat),
      window: window === null ? "none" : window.type === "SESSION" ? "session" : "time",
      value: serdeOf("value", valueFormat),
    };
    this.#sources.delete(name);
    if (this.#sources.size < SOURCES_MAX) this.#sources.set(name, { topic, serdes });
  }
}
