/**
 * Notices that the installation was replaced or removed, as by `npm install`. A running process keeps its own code
 * (`running-build.ts`), but it can start no other: a child would run another release, or nothing.
 */
import { describeReplacement, isInstalled, runningBuild } from "./running-build.ts";

export const CHECK_INTERVAL_MS = 1_000;

export interface InstallationWatch {
  /** The result of the last check. It becomes false again if the same build is installed again. */
  isReplaced(): boolean;
  close(): void;
}

const listeners = new Set<{ readonly onChange: ((isReplaced: boolean) => void) | undefined }>();
let isReplaced = false;
let timer: NodeJS.Timeout | undefined;

/** Checks now, and updates all watches. Returns what has happened, or null if the running build is installed. */
export function checkInstallation(): string | null {
  const build = runningBuild();
  if (build === undefined) return null;
  if (isInstalled(build) === isReplaced) {
    isReplaced = !isReplaced;
    for (const { onChange } of listeners) onChange?.(isReplaced);
  }
  return isReplaced ? describeReplacement(build) : null;
}

/** The watches of a process share one timer, which does not keep it alive. */
export function watchInstallation(onChange?: (isReplaced: boolean) => void): InstallationWatch {
  const listener = { onChange };
  if (listeners.add(listener).size === 1) timer = setInterval(checkInstallation, CHECK_INTERVAL_MS).unref();
  return {
    isReplaced: () => isReplaced,
    close() {
      if (listeners.delete(listener) && listeners.size === 0) clearInterval(timer);
    },
  };
}
