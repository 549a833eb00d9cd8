/** Common ALTER TABLE statements in a seeded order, each followed by changes that depend on it. */
import type { Random } from "@vitrine/core";

/** By column: the expression for its value in the row `n`; null: the column is gone. */
type Values = Readonly<Record<string, string | null>>;
type Migration = readonly [action: string, values?: Values];

const TIME = "timestamp '2024-03-15 10:00:00.123456' + n * interval '1 day'";
const INITIAL: readonly (readonly [name: string, type: string, value: string])[] = [
  ["note", "text", "'note ' || n"],
  ["email", "varchar(20)", "n || '@example.org'"],
  ["label", "text NOT NULL", "'label ' || n"],
  ["price", "numeric(8,2)", "n + 0.5"],
  ["weight", "numeric", "n / 8.0"],
  ["hits", "int", "n"],
  ["amount", "int", "n"],
  ["code", "int", "n"],
  ["due", "date", TIME],
  ["made", "timestamp", TIME],
];

/** Any subject accepts these, and existing rows keep their values. */
export const COMPATIBLE: readonly Migration[] = [
  ["ADD seen timestamptz", { seen: TIME }],
  ["ADD uid uuid", { uid: "md5(n::text)::uuid" }],
  ["ADD unused boolean"],
  ["DROP note", { note: null }],
  ["DROP weight", { weight: null }],
  ["ALTER email SET NOT NULL"],
  ["ALTER email TYPE text"],
  ["ALTER label DROP NOT NULL", { label: "nullif(n % 2, 0)::text" }],
  ["ALTER price SET DEFAULT 1"],
  ["ALTER hits TYPE bigint", { hits: "n + 5000000000" }],
  ["ADD CHECK (id > 0)"],
  ["REPLICA IDENTITY FULL"],
];

/** A subject or the copy's column may reject the new type. */
export const RETYPING: readonly Migration[] = [
  ["ALTER price TYPE numeric(12,4)", { price: "n + 0.1234" }],
  ["ALTER amount TYPE numeric(12,2)", { amount: "n + 0.25" }],
  ["ALTER code TYPE text", { code: "'c' || n" }],
  ["ALTER due TYPE timestamp"],
  ["ALTER made TYPE timestamptz"],
  ["ALTER id TYPE bigint"],
];

/** These change existing rows without change events. */
export const REWRITING: readonly Migration[] = [
  ["ADD state text NOT NULL DEFAULT 'new'"],
  ["ADD token uuid DEFAULT gen_random_uuid()"],
  ["RENAME label TO title", { label: null, title: "'title ' || n" }],
  ["ADD note text", { note: "'again ' || n" }],
];

export class MigratedTable {
  readonly #name: string;
  readonly #random: Random;
  readonly #values = new Map(INITIAL.map(([name, , value]) => [name, value]));
  #rows = 0;

  constructor(name: string, random: Random) {
    this.#name = name;
    this.#random = random;
  }

  create(): string[] {
    const columns = INITIAL.map(([name, type]) => `${name} ${type}`);
    return [`CREATE TABLE ${this.#name} (id int PRIMARY KEY, ${columns.join()})`, ...this.#changes()];
  }

  migrate(migrations: readonly Migration[]): string[] {
    const remaining = [...migrations];
    return migrations.flatMap(() => {
      const [action, values = {}] = remaining.splice(this.#random.nextUint32() % remaining.length, 1)[0]!;
      for (const [name, value] of Object.entries(values))
        if (value === null) this.#values.delete(name);
        else this.#values.set(name, value);
      return [`ALTER TABLE ${this.#name} ${action}`, ...this.#changes()];
    });
  }

  #changes(): string[] {
    const [names, values] = [[...this.#values.keys()].join(), [...this.#values.values()].join()];
    const last = (this.#rows += 3);
    const anyRow = () => `id = ${1 + (this.#random.nextUint32() % last)}`;
    return [
      `INSERT INTO ${this.#name} (id, ${names}) SELECT n, ${values} FROM generate_series(${last - 2}, ${last}) n`,
      `UPDATE ${this.#name} SET (${names}) = (${values}) FROM (SELECT ${last} AS n) latest WHERE ${anyRow()}`,
      `DELETE FROM ${this.#name} WHERE ${anyRow()}`,
    ];
  }
}
