import { isProblem, type Problem } from "@vitrine/api";

/** The `remedy` of an action that the safety check of reassignments can reject. Its input is whether to force it. */
export function offerForce(problem: Problem) {
  return isProblem(problem, "unsafe-reassignment") ? { label: "Force", input: true } : null;
}
