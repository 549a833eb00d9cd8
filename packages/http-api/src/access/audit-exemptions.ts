/** The routes that do not get the default audit log entry (HS4). */
import { PAGE_TOKEN_ROUTES } from "@vitrine/http-server";

/**
 * These routes handle records, jobs or sessions. Page tokens are not stored, and a backend creates one for each
 * visitor.
 */
export const NOT_ADMINISTRATIVE: readonly string[] = [
  ...PAGE_TOKEN_ROUTES.api,
  "POST /transactions::run",
  "PUT /groups/:group/offsets",
  "POST /session",
  "DELETE /session",
  "POST /tickets",
  "POST /page-tokens",
  "POST /denials",
  // POST /backups records the backup once.
  "POST /backups/:id/:step",
];

/** The controller, the handler or the service behind the route records the values that changed. */
const RECORDED_IN_DETAIL = [
  "PUT /topics/:topic",
  "PATCH /topics/:topic",
  "DELETE /topics/:topic",
  "PATCH /topics/:topic/config",
  "DELETE /topics/:topic/records",
  "DELETE /topics/:topic/partitions/:partition/records",
  "POST /topics/:topic/compact",
  "POST /topics/:topic/partitions/:partition/accept-loss",
  "POST /topics/:topic/partitions/:partition/producers/:producer/abort",
  "POST /transactions/:transaction/abort",
  "DELETE /groups/:group",
  "DELETE /groups/:group/offsets",
  "POST /groups/:group/offsets/reset",
  "POST /groups/:group/offsets/skip",
  "PUT /queues/:queue",
  "PATCH /queues/:queue",
  "DELETE /queues/:queue",
  "POST /queues/:queue/purge",
  "POST /queues/:queue/redrive",
  "PATCH /cluster",
  "POST /reassignments",
  "DELETE /reassignments",
  "POST /elections",
  "POST /topics/:topic/partitions/:partition/leader",
  "PUT /brokers/:id/drain",
  "DELETE /brokers/:id/drain",
  "DELETE /brokers/:id",
  "POST /brokers/:id/:verb",
  "POST /controllers/:id/:verb",
  "POST /brokers",
  "POST /lab/:scenario",
  "POST /faults",
  "DELETE /faults",
  "DELETE /faults/:id",
  "PUT /users/:name",
  "DELETE /users/:name",
  "PUT /session/password",
  "POST /acls",
  "DELETE /acls",
  "POST /tokens",
  "DELETE /tokens/:id",
  "POST /services/:name/*",
  "PUT /services/:name/*",
  "PATCH /services/:name/*",
  "DELETE /services/:name/*",
];

export const AUDIT_EXEMPTIONS: ReadonlySet<string> = new Set([...NOT_ADMINISTRATIVE, ...RECORDED_IN_DETAIL]);
