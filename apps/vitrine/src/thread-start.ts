/** Runs in place of a thread's entry file once the installation has been replaced. It is a script without imports. */
import { runningBuild } from "../../server/src/running-build.ts";
import { loadProgram } from "./chunk-loader.ts";

loadProgram(runningBuild()!, process.argv.pop()!);
