import { prepareConsole } from "../../../apps/server/src/up/console-build.ts";
import { INSTALLATION } from "../../../apps/server/src/installation.ts";

/** Global setup. Otherwise each cluster builds the console in the background and serves an old one meanwhile. */
export default async function buildConsole(): Promise<void> {
  const failure = await prepareConsole(INSTALLATION).run();
  if (failure !== null) throw new Error(failure);
}
