/** Exports the Host and Origin check alone, for services that have their own port and do not use these routes. */
export { corsHeaders, preflightHeaders } from "./cors.ts";
export { checkHostAndOrigin, accessRules, SECURITY_HEADERS } from "./guard.ts";
