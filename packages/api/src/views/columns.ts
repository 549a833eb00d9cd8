/** A cell of a view's row. Offsets and sizes are safe integers; times are milliseconds since 1970. */
export type Cell = string | number | boolean | null | readonly string[] | readonly number[];

/** A row in wire format: a tuple in the order of the view's `cols`. */
export type Row = readonly Cell[];

/** The tuple type of fields `F` in the order of the column names `C`. */
export type RowTuple<F, C extends readonly (keyof F & string)[]> = { readonly [I in keyof C]: F[C[I]] };

/** A view's column names, and conversions between rows and objects. */
export interface Columns<F, C extends readonly (keyof F & string)[]> {
  readonly cols: C;
  row(fields: F): RowTuple<F, C>;
  /** Allocates an object, so use `get` on hot paths. */
  fields(row: Row): F;
  get<K extends keyof F & string>(row: Row, name: K): F[K];
  /** A copy of the row with some fields replaced. */
  patch(row: Row, fields: Partial<F>): Row;
}

/**
 * Defines a view's columns. `columns<NodeFields>()(["id", ...])` fails to compile if a field is missing. The casts are
 * safe because tuples are built and read with the same list of names. Client and server both access cells by name, so
 * columns can be appended.
 */
export function columns<F extends object>() {
  return <const C extends readonly (keyof F & string)[]>(
    cols: Exclude<keyof F & string, C[number]> extends never ? C : never,
  ): Columns<F, C> => {
    const names: readonly (keyof F & string)[] = cols;
    const indexOf = new Map(names.map((name, index) => [name, index]));
    return {
      cols,
      row: (fields) => names.map((name) => fields[name]) as unknown as RowTuple<F, C>,
      fields(row) {
        const fields: Record<string, unknown> = {};
        for (let i = 0; i < names.length; i++) fields[names[i]!] = row[i];
        return fields as F;
      },
      get<K extends keyof F & string>(row: Row, name: K) {
        return row[indexOf.get(name)!] as F[K];
      },
      patch(row, fields) {
        const copy = [...row];
        for (const name of names) if (fields[name] !== undefined) copy[indexOf.get(name)!] = fields[name] as Cell;
        return copy;
      },
    };
  };
}

/** Compares rows by value, including array cells. */
export function sameRow(a: Row, b: Row): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (!sameCell(a[i]!, b[i]!)) return false;
  }
  return true;
}

function sameCell(a: Cell, b: Cell): boolean {
  // The console represents unknown values as NaN, which must equal itself here.
  if (Object.is(a, b)) return true;
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * Converts a row from the column order `from` to `to`. Unknown columns are dropped and missing ones become null, so
 * that different client and server versions are compatible.
 */
export function reorderRow(row: Row, from: readonly string[], to: readonly string[]): Row {
  return to.map((name) => row[from.indexOf(name)] ?? null);
}
