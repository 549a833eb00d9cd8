/** The client id of all HTTP traffic, from any process, so that quotas treat it as one client. */
export const HTTP_CLIENT_ID = "vitrine-http";

/** The software names of the cluster's own processes, which use the client listeners of an unsecured cluster. */
export const OWN_SOFTWARE: ReadonlySet<string | null | undefined> = new Set([
  HTTP_CLIENT_ID,
  "vitrine-connect",
  "vitrine-lab",
  "vitrine-mirror",
  "vitrine-schema-registry",
  "vitrine-sql",
  "vitrine-up",
]);
