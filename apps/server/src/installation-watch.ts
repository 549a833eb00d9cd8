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

/** Gets the new result of `checkInstallation`. */
type OnChange = (replacement: string | null) => void;

const listeners = new Set<{ readonly onChange: OnChange | undefined }>();
let isReplaced = false;
let timer: NodeJS.Timeout | undefined;

/** Checks now, and updates all watches. Returns what has happened, or null if the running build is installed. */
export function checkInstallation(): string | null {
  const build = runningBuild();
  if (build === undefined) return null;
  const hasChanged = isInstalled(build) === isReplaced;
  if (hasChanged) isReplaced = !isReplaced;
  const replacement = isReplaced ? describeReplacement(build) : null;
  // A copy, because a listener may start another watch.
  if (hasChanged) for (const { onChange } of Array.from(listeners)) onChange?.(replacement);
  return replacement;
}

/** The watches of a process share one timer, which does not keep it alive. */
export function watchInstallation(onChange?: OnChange): InstallationWatch {
  const listener = { onChange };
  if (listeners.add(listener).size === 1) timer = setInterval(checkInstallation, CHECK_INTERVAL_MS).unref();
  return {
    isReplaced: () => isReplaced,
    close() {
      if (listeners.delete(listener) && listeners.size === 0) clearInterval(timer);
    },
  };
}
