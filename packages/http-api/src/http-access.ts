/** The door by itself, for services that have a port of their own and none of these routes. */
export { corsHeaders, preflightHeaders } from "./cors.ts";
export { checkHostAndOrigin, accessRules, SECURITY_HEADERS } from "./guard.ts";
