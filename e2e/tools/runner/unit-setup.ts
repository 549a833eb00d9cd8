/** Runs before each unit test file. Files share a thread and its modules, but must not affect each other. */
import { afterAll } from "vitest";
import { useBundledThreads } from "./bundled-threads.ts";
import { beginFile } from "./file-cleanup.ts";

useBundledThreads();
// Registered first, so it runs after the file's own hooks.
afterAll(beginFile());
