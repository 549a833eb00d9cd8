/** Formats records as CSV rows (RFC 4180) for spreadsheets. */
import { isUtf8 } from "node:buffer";
import { csvTextCell } from "@vitrine/core";
import { headersJson } from "./format.ts";
import { type DecodedRecord, jsonOf } from "../schemas/decoded-records.ts";

/** With a byte-order mark: without it, spreadsheets take UTF-8 for something else. */
export const CSV_HEAD = "\uFEFFpartition,offset,time,key,value,headers\r\n";

/** What is null is an empty cell, an empty text is `""`, and what is no text is a data URL (RFC 2397). */
export function csvRow(
  { offset, timestampMs, key, decodedKey, headers, value }: DecodedRecord,
  partition: number,
): string {
  const keyJson = jsonOf(decodedKey);
  const time = new Date(timestampMs);
  const cells = [
    String(partition),
    String(offset),
    Number.isNaN(time.getTime()) ? String(timestampMs) : time.toISOString(),
    bytesCell(keyJson === null ? key : Buffer.from(keyJson)),
    bytesCell(value),
    headers.length === 0 ? "" : csvTextCell(headersJson(headers)),
  ];
  return `${cells.join(",")}\r\n`;
}

function bytesCell(bytes: Uint8Array | null): string {
  if (bytes === null) return "";
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!isUtf8(bytes)) return `"data:;base64,${buffer.toString("base64")}"`;
  return csvTextCell(buffer.toString("utf8"));
}
