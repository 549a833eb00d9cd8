/** `numeric` and `money` in each `decimal.handling.mode`. */
import { DECIMAL } from "@vitrine/connect/plugin";
import { decimalBytes } from "@vitrine/formats/decimal-bytes";
import type { PostgresSourceConfig } from "../settings.ts";
import { UnrepresentableValue, type ValueKind, logical, textKind } from "./value-kind.ts";

type DecimalMode = PostgresSourceConfig["decimal.handling.mode"];

const DOUBLE: ValueKind = {
  schema: { type: "float64" },
  read(text) {
    const value = Number(text);
    if (!Number.isFinite(value) && /\d/.test(text)) throw new UnrepresentableValue("it is too large for a double");
    return value;
  },
  zero: 0,
};

const VARIABLE_SCALE: ValueKind = {
  schema: {
    ...logical("struct", "data.VariableScaleDecimal"),
    doc: "Variable scaled decimal",
    fields: [
      { field: "scale", schema: { type: "int32" } },
      { field: "value", schema: { type: "bytes" } },
    ],
  },
  read(text) {
    const scale = text.split(".")[1]?.length ?? 0;
    return { scale, value: unscaledBytes(text, scale) };
  },
  zero: { scale: 0, value: Buffer.alloc(1) },
};

export function numericKind(typeModifier: number, mode: DecimalMode): ValueKind {
  if (mode === "double") return DOUBLE;
  if (typeModifier < 4) return mode === "string" ? { ...textKind(), zero: "0" } : VARIABLE_SCALE;
  const precision = ((typeModifier - 4) >> 16) & 0xffff;
  // The scale is a signed 11-bit number.
  const scale = (((typeModifier - 4) & 0x7ff) ^ 0x400) - 0x400;
  if (mode === "string") return { ...textKind(), zero: withPoint("0", Math.max(scale, 0)) };
  return fixedScale(scale, { "connect.decimal.precision": String(precision) });
}

/** `serverScale`: the fraction digits of the server's `lc_monetary`, whose symbols and separators vary. */
export function moneyKind(serverScale: number, scale: number, mode: DecimalMode): ValueKind {
  const kind = mode === "precise" ? fixedScale(scale, {}) : numericKind(-1, mode);
  const decimal = (text: string) => (/[-(]/.test(text) ? "-" : "") + withPoint(text.replaceAll(/\D/g, ""), serverScale);
  return { schema: kind.schema, read: (text) => kind.read(decimal(text)), zero: kind.read(withPoint("0", scale)) };
}

function withPoint(digits: string, scale: number): string {
  const padded = digits.padStart(scale + 1, "0");
  return scale === 0 ? padded : `${padded.slice(0, -scale)}.${padded.slice(-scale)}`;
}

function fixedScale(scale: number, parameters: Readonly<Record<string, string>>): ValueKind {
  return {
    schema: { type: "bytes", name: DECIMAL, version: 1, parameters: { scale: String(scale), ...parameters } },
    read: (text) => unscaledBytes(text, scale),
    zero: Buffer.alloc(1),
  };
}

function unscaledBytes(text: string, scale: number): Uint8Array {
  if (!/^-?\d+(?:\.\d+)?$/.test(text)) throw new UnrepresentableValue("a Decimal is a finite number");
  const bytes = decimalBytes(text, scale);
  if (bytes === null) throw new UnrepresentableValue(`it has more than ${scale} fraction digits`);
  return bytes;
}
