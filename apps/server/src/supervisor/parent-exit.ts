/** Calls back when the IPC parent has exited, even if it did so while this process was still loading its modules. */
export function onParentExit(callback: () => void): void {
  if (process.connected) process.once("disconnect", callback);
  else setImmediate(callback);
}
