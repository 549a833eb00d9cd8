/** Formats records as CSV rows (RFC 4180) for spreadsheets. */
import { isUtf8 } from "node:buffer";
import { unquoteJson } from "@vitrine/api";
import { csvTextCell } from "@vitrine/core";
import { utf8Of } from "@vitrine/protocol";
import { headersJson } from "./format.ts";
import type { DecodedRecord } from "../../schemas/decoded-records.ts";

/** Spreadsheets need the byte-order mark to recognize UTF-8. */
export const CSV_HEAD = "\uFEFFpartition,offset,time,key,value,headers\r\n";

/** Null becomes an empty cell, an empty string `""`, and binary data a data URL (RFC 2397). */
export function csvRow(
  { offset, timestampMs, key, decodedKey, headers, value }: DecodedRecord,
  partition: number,
): string {
  const keyText = decodedKeyText(decodedKey);
  const time = new Date(timestampMs);
  const cells = [
    String(partition),
    String(offset),
    Number.isNaN(time.getTime()) ? String(timestampMs) : time.toISOString(),
    bytesCell(keyText === null ? key : Buffer.from(keyText)),
    bytesCell(value),
    headers.length === 0 ? "" : csvTextCell(headersJson(headers)),
  ];
  return `${cells.join(",")}\r\n`;
}

/** A window follows its key as `@start` or `@start/end`. */
function decodedKeyText(key: DecodedRecord["decodedKey"]): string | null {
  if (key === undefined || "fault" in key) return null;
  if (key.window === undefined) return key.json;
  const { start, end } = key.window;
  const times = (end === undefined ? [start] : [start, end]).map((timeMs) => new Date(timeMs).toISOString());
  return `${unquoteJson(key.json)}@${times.join("/")}`;
}

function bytesCell(bytes: Uint8Array | null): string {
  if (bytes === null) return "";
  return isUtf8(bytes) ? csvTextCell(utf8Of(bytes)) : `"data:;base64,${bytes.toBase64()}"`;
}
