/** The console, the manual and the client for pages are files of the installation, which npm can remove at any time. */
import { httpProblem, throwProblem } from "@vitrine/api";
import type { FastifyRequest } from "fastify";
import { mayDescribeCluster } from "../access/permissions.ts";
import type { ApiOptions } from "../options.ts";

/** Call it when such a file cannot be read. It returns if the installation is not the reason. */
export function rejectIfUninstalled(request: FastifyRequest, { installationFailure }: ApiOptions): void {
  const failure = installationFailure?.() ?? null;
  if (failure === null) return;
  // These routes are public, and the message names directories.
  const reason = mayDescribeCluster(request.identity) ? failure : "the installation was replaced; see the server's log";
  const detail = `this file is missing, because ${reason}`;
  throwProblem(httpProblem("not-installed", detail));
}
