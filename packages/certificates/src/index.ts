/** TLS certificates. Issuing them is a separate entry, `./issue`, because its library takes long to load. */
export type * from "./tls-source.ts";
export { commonNameOf, subjectOf } from "./distinguished-name.ts";
export { ReloadingTls, trustedCertificates } from "./reloading-tls.ts";
export type { LoadedTls } from "./stores.ts";
export { TlsSettingError, type TlsSettings } from "./tls-settings.ts";
