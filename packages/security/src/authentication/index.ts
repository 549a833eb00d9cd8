/** Verifies passwords and JWTs, for the Kafka and HTTP listeners. */
export * from "./provider/claims.ts";
export * from "./provider/jwt-validator.ts";
export * from "./provider/provider-keys.ts";
export * from "./passwords.ts";
export * from "./node-requests.ts";
export * from "./signed-claims.ts";
export * from "./packed-scope.ts";
