import { throwProblem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import type { HttpContext } from "../options.ts";

/** Where callers are not authenticated, the route's permission admits everyone, so only the token protects it. */
export function requireStartupToken({ identity, headers }: FastifyRequest, { guard }: HttpContext): void {
  if (identity.method === "none" && !guard.mayControl(headers)) throwProblem(guard.controlProblem());
}
