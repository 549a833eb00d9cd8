/** TLS certificates. Issuing them is a separate entry, `./issue`, because its library takes long to load. */
export type * from "./tls-source.ts";
