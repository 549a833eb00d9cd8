/** Carries a column to DuckDB with its type. DuckDB would infer a double for 0.10, and a date for '01-02-2026'. */
import { formatType, type SqlType, type TypeOf } from "../language/types.ts";

const PRECISION_MAX = 38;

export const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`;

export function containsType(type: SqlType, kinds: readonly SqlType["kind"][]): boolean {
  if (type.kind === "ARRAY") return containsType(type.item, kinds);
  if (type.kind === "MAP") return containsType(type.key, kinds) || containsType(type.value, kinds);
  if (type.kind === "STRUCT") return type.fields.some((field) => containsType(field.type, kinds));
  return kinds.includes(type.kind);
}

interface Findings {
  readonly differences: string[];
  obstacle: string | null;
}

export class TypedColumn {
  readonly #type: SqlType;
  readonly #timestamp: string;
  /** For each DECIMAL in the type, the most digits that a value had before and after the point. */
  readonly #digits = new Map<SqlType, { readonly whole: number; readonly fraction: number }>();

  /** The times of an undeclared topic are instants, as is the text with an offset in which DuckDB finds times. */
  constructor(type: SqlType, isDeclared: boolean) {
    this.#type = type;
    this.#timestamp = isDeclared ? "TIMESTAMP" : "TIMESTAMPTZ";
  }

  /**
   * `value` is parsed JSON whose numbers `JSON.stringify` writes with all their digits. The result is JSON text in
   * which they are strings, such as `["0.10"]`, because DuckDB reads a JSON number through a double.
   */
  cellOf(value: unknown): string | null {
    return value === null ? null : JSON.stringify(this.#withNumbersAsText(value, this.#type));
  }

  /**
   * The expression that reads the cells. It depends on their digits, so it comes after the last one. With an
   * `obstacle`, it would round them.
   */
  reader(name: string): Readonly<Findings> & { readonly sql: string } {
    const findings: Findings = { differences: [], obstacle: null };
    if (this.#type.kind === "BYTES") return { ...findings, sql: `from_base64(${quoted(name)}::JSON ->> '$')` };
    const structure = JSON.stringify(this.#typeName(this.#type, findings)).replaceAll("'", "''");
    return { ...findings, sql: `from_json_strict(${quoted(name)}::VARCHAR, '${structure}')` };
  }

  #withNumbersAsText(value: unknown, type: SqlType): unknown {
    if (value === null) return null;
    if (type.kind === "ARRAY") return (value as unknown[]).map((item) => this.#withNumbersAsText(item, type.item));
    if (type.kind === "MAP" || type.kind === "STRUCT") {
      const entries = Object.entries(value as object).map(([key, item]) => {
        if (type.kind === "MAP") this.#measure(key, type.key);
        const itemType = type.kind === "MAP" ? type.value : type.fields.find(({ name }) => name === key)!.type;
        return [key, this.#withNumbersAsText(item, itemType)];
      });
      return Object.fromEntries(entries);
    }
    const text = typeof value === "string" ? value : JSON.stringify(value);
    this.#measure(text, type);
    return text;
  }

  #measure(text: string, type: SqlType): void {
    if (type.kind !== "DECIMAL") return;
    const [whole = "", fraction = ""] = text.replace(/^-?0*/, "").split(".");
    const most = this.#digits.get(type);
    this.#digits.set(type, {
      whole: Math.max(most?.whole ?? 0, whole.length),
      fraction: Math.max(most?.fraction ?? 0, fraction.replace(/0+$/, "").length),
    });
  }

  #typeName(type: SqlType, findings: Findings): string {
    const nameOf = (inner: SqlType) => this.#typeName(inner, findings);
    if (type.kind === "ARRAY") return `${nameOf(type.item)}[]`;
    if (type.kind === "MAP") return `MAP(${nameOf(type.key)}, ${nameOf(type.value)})`;
    if (type.kind === "DECIMAL") return this.#decimalName(type, findings);
    if (type.kind === "TIMESTAMP") return this.#timestamp;
    if (type.kind === "STRUCT") {
      const fields = type.fields.map((field) => `${quoted(field.name)} ${nameOf(field.type)}`);
      // DuckDB has no empty STRUCT.
      return fields.length > 0 ? `STRUCT(${fields.join(", ")})` : "JSON";
    }
    if (type.kind === "BYTES")
      findings.differences.push("has its nested BYTES as base64 text; decode them with from_base64");
    return ["BYTES", "STRING", "NULL"].includes(type.kind) ? "VARCHAR" : type.kind;
  }

  /** A wider type, such as the DECIMAL(48, 10) of a CDC table, is narrowed if its values allow that. */
  #decimalName(type: TypeOf<"DECIMAL">, findings: Findings): string {
    if (type.precision <= PRECISION_MAX) return formatType(type);
    const { whole, fraction } = this.#digits.get(type) ?? { whole: 0, fraction: 0 };
    if (whole + fraction <= PRECISION_MAX)
      return `DECIMAL(${PRECISION_MAX}, ${whole + type.scale <= PRECISION_MAX ? type.scale : fraction})`;
    findings.obstacle = `needs ${whole + fraction} digits, but DuckDB's DECIMAL has ${PRECISION_MAX}`;
    return "DOUBLE";
  }
}
