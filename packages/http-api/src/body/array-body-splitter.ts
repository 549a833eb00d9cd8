/** Splits a JSON array into its elements' bytes. The whole body is validated first, so invalid JSON writes nothing. */
import { rejectRequest } from "@vitrine/api";
import type { FileLine } from "@vitrine/formats/files";
import type { BodySplitter } from "./body-splitter.ts";
import { jsonValue } from "./envelope.ts";
import { walkArray } from "./json-scanner.ts";
import { toUtf8 } from "./text-encoding.ts";

const OPEN_BRACKET = 0x5b;
/** All elements are in flight at once, and a short one needs far more memory than its bytes. */
export const ELEMENTS_MAX = 200_000;

/** The caller must limit the body's size. */
export function arrayBodySplitter(charset: string | null): BodySplitter<FileLine> {
  const chunks: Uint8Array[] = [];
  return {
    release: () => [],
    isHolding: () => false,
    problem: () => null,
    push(chunk) {
      chunks.push(chunk);
      return [];
    },
    end: () => elementsOf(jsonValue(toUtf8(Buffer.concat(chunks.splice(0)), charset))),
  };
}

function elementsOf(json: Uint8Array): FileLine[] {
  if (json[0] !== OPEN_BRACKET) {
    const detail = "split=array requires a JSON array; wrap the value in [], or remove the parameter";
    rejectRequest("not-an-array", detail);
  }
  const elements: FileLine[] = [];
  walkArray(json, 0, json.length, ({ start, end }) => {
    if (elements.push({ line: elements.length + 1, bytes: json.subarray(start, end) }) <= ELEMENTS_MAX) return;
    const detail = `the array has more than ${ELEMENTS_MAX} elements; send smaller arrays, or application/x-ndjson`;
    rejectRequest("body-too-large", detail);
  });
  return elements;
}
