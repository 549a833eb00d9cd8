/** Describes changes of connectors for the audit log. */
import type { ActionChange } from "@vitrine/core";
import { recordChanges } from "@vitrine/http-server";
import type { FastifyRequest } from "fastify";
import type { ConnectWorker } from "../worker/connect-worker.ts";

/** Only administrators may read a connector's settings, and any other one may contain a secret. */
const SHOWN_SETTINGS: ReadonlySet<string> = new Set(["connector.class", "tasks.max"]);

/** Call it before a connector is created, configured or deleted, and its result once that has succeeded. */
export function beginConfigChange(request: FastifyRequest, { state }: ConnectWorker, name: string): () => void {
  const old = state.connectors.row(name)?.config;
  return () => {
    const next = state.connectors.row(name)?.config;
    const fields = new Set([...(old?.keys() ?? []), ...(next?.keys() ?? [])]);
    const changes = [...fields]
      .filter((field) => field !== "name" && old?.get(field) !== next?.get(field))
      .map((field): ActionChange => {
        const isShown = SHOWN_SETTINGS.has(field);
        const textOf = (value?: string) => (value === undefined ? null : isShown ? value : "(hidden)");
        const [before, after] = [textOf(old?.get(field)), textOf(next?.get(field))];
        return { of: "connector", name, field, before, after, ...(!isShown && { isCut: true }) };
      });
    if (old === undefined || next === undefined)
      changes.unshift(operation(name, "state", next ? "created" : "deleted"));
    recordChanges(request, "alter-connectors", changes);
  };
}

export function recordOperation(
  request: FastifyRequest<{ Params: { name: string } }>,
  field: string,
  outcome: string,
): void {
  recordChanges(request, "alter-connectors", [operation(request.params.name, field, outcome)]);
}

function operation(name: string, field: string, after: string): ActionChange {
  return { of: "connector", name, field, before: null, after };
}
