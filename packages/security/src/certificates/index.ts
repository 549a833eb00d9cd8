/** TLS certificates. Issuing them is a separate entry, `./issue`, because its library takes long to load. */
export type * from "./tls-source.ts";
export { commonNameOf, subjectOf } from "./distinguished-name.ts";
export { ReloadingTls } from "./reloading-tls.ts";
export { verifyServerChain } from "./server-chain.ts";
export { certificatesOf, parseStore, privateKeyOf, readStoreFile } from "./store-content.ts";
export { clientIdentity, type LoadedTls, loadTls, readFiles, trustedCertificates } from "./stores.ts";
export { TlsSettingError, type TlsSettings } from "./tls-settings.ts";
export { describeOutdated, outdatedOf } from "./validity.ts";
