import type { Problem } from "@vitrine/api";
import { toProblem } from "../src/errors/to-problem.ts";

/** The problem that a client would get for the work, or null if it succeeds. */
export async function rejectionOf(work: Promise<unknown> | (() => unknown)): Promise<Problem | null> {
  try {
    await (typeof work === "function" ? work() : work);
    return null;
  } catch (error) {
    return toProblem(error);
  }
}
