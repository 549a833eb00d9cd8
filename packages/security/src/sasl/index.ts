/** The server side of SASL, and the mapping of certificates to users. SPEC.md has the rules. */
export { SASL_SERVER_MECHANISMS } from "./mechanism.ts";
export type { SaslClaim, SaslMechanismName, SaslVerification, ServerMechanism } from "./mechanism.ts";
export { OAuthBearerServer } from "./oauth-bearer.ts";
export { PLAIN_SERVER } from "./plain.ts";
export { parsePrincipalMapping, type PrincipalMapping } from "./principal-mapping.ts";
export * from "./sasl-session.ts";
export { type ScramPorts, type ScramSecret, ScramServer } from "./scram.ts";
