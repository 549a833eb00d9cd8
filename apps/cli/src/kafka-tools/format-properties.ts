/** The `--property` values of a console tool. It tracks which were read, so that the others can be reported. */
export class FormatProperties {
  readonly #values: ReadonlyMap<string, string>;
  readonly #read = new Set<string>();

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values;
  }

  text(name: string): string | undefined {
    this.#read.add(name);
    return this.#values.get(name);
  }

  flag(name: string, fallback = false): boolean {
    return (this.text(name) ?? String(fallback)).trim().toLowerCase() === "true";
  }

  bytes(name: string, fallback: string): Buffer {
    return Buffer.from(this.text(name) ?? fallback);
  }

  /** Not errors, because Kafka's tools ignore unknown properties and scripts do pass them. */
  warnings(): string[] {
    const unread = [...this.#values.keys()].filter((name) => !this.#read.has(name));
    return unread.map((name) => `WARN: The property ${name} is not supported and has no effect.`);
  }
}
