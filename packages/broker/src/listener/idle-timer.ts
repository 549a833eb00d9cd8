import type { Socket } from "node:net";

/** A socket is reported after between 1 and 1 + 1/CHECKS times the timeout. */
const CHECKS = 8;

/**
 * Calls `onIdle` whenever a socket has had no traffic for another timeout. It compares byte counts, because
 * `socket.setTimeout` reschedules a timer for every read and write. Stop it with `clearInterval`.
 */
export function startIdleTimer(socket: Socket, timeoutMs: number, onIdle: () => void): NodeJS.Timeout {
  let bytesBefore = 0;
  let idleChecks = 0;
  const check = () => {
    const bytes = socket.bytesRead + socket.bytesWritten - socket.writableLength;
    idleChecks = bytes === bytesBefore ? idleChecks + 1 : 0;
    bytesBefore = bytes;
    if (idleChecks < CHECKS) return;
    idleChecks = 0;
    onIdle();
  };
  return setInterval(check, Math.ceil(timeoutMs / CHECKS)).unref();
}
