/** Decodes the seed and SQL files that an init document names. */
import { firstNotUtf8, toUtf8 } from "@vitrine/http-api/body";
import { ProblemError } from "@vitrine/operations";
import type { InitSource } from "./declared-state.ts";
import type { YamlValue } from "./yaml-value.ts";

/** Returns null after an error. Code pages are not guessed, because a wrong guess would silently change values. */
export function readReferenced(field: YamlValue, source: InitSource): string | null {
  const path = field.text();
  const read = source.readBytes(path);
  try {
    if (read.ok) {
      const bytes = Buffer.from(toUtf8(read.value, null));
      const invalidAt = firstNotUtf8(bytes);
      // DOS tools such as `copy` end a file with Ctrl-Z.
      if (invalidAt === -1) return bytes.subarray(0, bytes.at(-1) === 0x1a ? -1 : undefined).toString();
      field.fail(`Cannot read ${path}:${lineCounter(bytes)(invalidAt)}: it is not valid UTF-8; save it as UTF-8`);
    } else field.fail(read.message);
  } catch (error) {
    if (!(error instanceof ProblemError)) throw error;
    field.fail(`Cannot read ${path}: ${error.problem.detail}; save it as UTF-8 text`);
  }
  return null;
}

/** Returns the line of each byte offset. The offsets must not decrease. */
export function lineCounter(bytes: Uint8Array): (offset: number) => number {
  let [at, line] = [0, 1];
  return (offset) => {
    for (; at < offset; at++) if (bytes[at] === 0x0a || (bytes[at] === 0x0d && bytes[at + 1] !== 0x0a)) line++;
    return line;
  };
}
