/** The command's side of `relaunch`: it ends with the launcher, and receives each SIGINT exactly once. */

export const LAUNCHED_VARIABLE = "VITRINE_LAUNCHED";
/** Time for the handler of a SIGINT that arrived together with the launcher's message. */
const SIGNAL_DELAY_MS = 50;

/** Does nothing unless a launcher started this process. */
export function followLauncher(): void {
  if (process.env[LAUNCHED_VARIABLE] === undefined) return;
  delete process.env[LAUNCHED_VARIABLE];
  const terminate = () => void process.kill(process.pid, "SIGTERM");
  process.once("disconnect", terminate);
  if (!process.connected) terminate();

  // Ctrl-C reaches both processes, `kill -INT` only the launcher. Some commands treat a second SIGINT as "stop without
  // cleaning up", so the launcher reports its SIGINTs, and only those that did not arrive here are raised.
  let received = 0;
  let reported = 0;
  process.on("SIGINT", function count() {
    received++;
    if (process.listenerCount("SIGINT") > 1) return;
    // The command has no handler: restore the default, which ends the process.
    process.off("SIGINT", count);
    process.kill(process.pid, "SIGINT");
  });
  process.on("message", () => {
    const position = ++reported;
    setTimeout(() => received < position && process.kill(process.pid, "SIGINT"), SIGNAL_DELAY_MS).unref();
  });
  process.channel?.unref();
}
