import type { SecureContextOptions } from "node:tls";

/** A key store and trust store that can be reloaded while listeners use them. */
export interface TlsSource {
  /** All options for `createSecureContext`, `setSecureContext` and `connect`. Replaced on reload. */
  readonly options: SecureContextOptions;
  /** Calls the listener after a successful reload. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}
