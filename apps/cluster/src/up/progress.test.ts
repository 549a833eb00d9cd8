import { afterEach, expect, test, vi } from "vitest";
import { createProgress } from "./progress.ts";

afterEach(() => vi.unstubAllEnvs());

/** Returns the text written to standard output and standard error. */
function told(outIsTTY: boolean, errIsTTY: boolean): string[] {
  const texts = ["", ""];
  const output = (at: number, isTTY: boolean) => ({ isTTY, write: (text: string) => (texts[at] += text) });
  const progress = createProgress(output(0, outIsTTY), output(1, errIsTTY), false);
  progress.process("broker 1", "running");
  progress.refuse("No.");
  return texts;
}

const isColoured = (text: string) => text.includes("\u001b[");

test("each output is coloured only if it is a terminal, unless NO_COLOR or TERM=dumb is set", () => {
  vi.stubEnv("NO_COLOR", "");
  vi.stubEnv("TERM", "xterm");
  expect(told(true, false).map(isColoured)).toEqual([true, false]);
  expect(told(false, true).map(isColoured)).toEqual([false, true]);
  vi.stubEnv("TERM", "dumb");
  expect(told(true, true).map(isColoured)).toEqual([false, false]);
  vi.stubEnv("TERM", "xterm");
  vi.stubEnv("NO_COLOR", "1");
  expect(told(true, true)).toEqual(["  broker 1 running\n", "vitrine: No.\n"]);
});
