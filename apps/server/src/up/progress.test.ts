import { afterEach, expect, test, vi } from "vitest";
import { createProgress } from "./progress.ts";

afterEach(() => vi.unstubAllEnvs());

/** Returns the text written to standard output and standard error. */
function printed(outIsTTY: boolean, errIsTTY: boolean): string[] {
  const texts = ["", ""];
  const output = (at: number, isTTY: boolean) => ({ isTTY, write: (text: string) => (texts[at] += text) });
  const progress = createProgress(output(0, outIsTTY), output(1, errIsTTY), false);
  progress.process("broker 1", "running");
  progress.fail("No.");
  return texts;
}

const isColoured = (text: string) => text.includes("\u001b[");

test("each output is coloured only if it is a terminal, unless NO_COLOR or TERM=dumb is set", () => {
  vi.stubEnv("NO_COLOR", "");
  vi.stubEnv("TERM", "xterm");
  expect(printed(true, false).map(isColoured)).toEqual([true, false]);
  expect(printed(false, true).map(isColoured)).toEqual([false, true]);
  vi.stubEnv("TERM", "dumb");
  expect(printed(true, true).map(isColoured)).toEqual([false, false]);
  vi.stubEnv("TERM", "xterm");
  vi.stubEnv("NO_COLOR", "1");
  expect(printed(true, true)).toEqual(["  broker 1 running\n", "vitrine: No.\n"]);
});
