/** Logs failed authentication at a bounded rate, so that anonymous callers cannot fill the disk. */
import type { Logger } from "@vitrine/core";

/** The reason must not contain a secret. */
export type FailureLog = (reason: string, address: string) => void;

const LINES_PER_SECOND_MAX = 20;
const REASON_CHARACTERS_MAX = 400;

export function failureLog(logger: Logger): FailureLog {
  let second = 0;
  let lines = 0;
  let suppressed = 0;
  return (reason, address) => {
    const now = Math.floor(performance.now() / 1_000);
    if (now !== second) [second, lines] = [now, 0];
    if (++lines > LINES_PER_SECOND_MAX) {
      suppressed++;
      return;
    }
    const fields = { address, reason: reason.slice(0, REASON_CHARACTERS_MAX), ...(suppressed > 0 && { suppressed }) };
    logger("info", "HTTP authentication failed", fields);
    suppressed = 0;
  };
}
