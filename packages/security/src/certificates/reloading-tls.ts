/**
 * A listener's certificates, reloaded when their files or settings change. The files are polled and compared by
 * content, because watching misses replaced symbolic links, which is how Kubernetes and certbot renew them.
 */
import type { X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import type { SecureContextOptions } from "node:tls";
import { isStoreFile } from "./store-content.ts";
import { type LoadedTls, loadTls, readFiles } from "./stores.ts";
import { TlsSettingError, type TlsSettings } from "./tls-settings.ts";
import type { TlsSource } from "./tls-source.ts";
import { describeOutdated, isCurrent, outdatedOf } from "./validity.ts";

export interface ReloadingTlsOptions {
  /** For log messages: `listener CLIENT`. */
  readonly name: string;
  readonly settings: TlsSettings;
  readonly logger: (level: "info" | "warn" | "error", message: string) => void;
  /** Throws TlsSettingError for stores that are valid but unsuitable for this listener. */
  readonly check?: (loaded: LoadedTls) => void;
  readonly pollMs?: number;
}

const POLL_MS = 1_000;
const EXPIRY_WARNING_MS = 14 * 86_400_000;
const WARN_EVERY_MS = 86_400_000;
const STORES = ["keystore", "truststore"] as const;

export class ReloadingTls implements TlsSource {
  readonly #options: ReloadingTlsOptions;
  readonly #listeners = new Set<() => void>();
  #settings: TlsSettings;
  #loaded: LoadedTls;
  /** The files' content at the last poll, and at the last attempt to load them. */
  #polled: string;
  #attempted: string;
  #timer: NodeJS.Timeout | null = null;
  #warnedAtMs = -Infinity;
  #isRejected = false;
  /** The certificate whose dates failed the last reload. The reload is repeated once the clock is within them. */
  #outdated: X509Certificate | null = null;

  /** Throws TlsSettingError. */
  constructor(options: ReloadingTlsOptions) {
    this.#options = options;
    this.#settings = options.settings;
    const files = readFiles(options.settings);
    this.#loaded = loadTls(options.settings, files);
    options.check?.(this.#loaded);
    this.#attempted = this.#polled = contentOf([files.keystore, files.truststore]);
    this.#warnOfExpiry();
    this.#schedulePoll();
  }

  get options(): SecureContextOptions {
    return this.#loaded.options;
  }

  /** When the current certificate expires, by the wall clock. */
  get expiresMs(): number {
    return this.#loaded.certificate.validToDate.getTime();
  }

  get chainExpiresMs(): number {
    return this.#loaded.chainExpiresMs;
  }

  /** Whether the last reload failed, so that the stores in use are not those that a restart would load. */
  get isRejected(): boolean {
    return this.#isRejected;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reloads with these settings from now on. If they are unusable, the current certificates stay in use. */
  reconfigure(settings: TlsSettings): void {
    this.#settings = settings;
    this.#reload();
  }

  /** Throws what would make `reconfigure` keep the current certificates. */
  check(settings: TlsSettings): void {
    const loaded = loadTls(settings, readFiles(settings));
    if (!this.#isInUse(loaded)) this.#checkReplacement(loaded);
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #schedulePoll(): void {
    this.#timer = setTimeout(() => void this.#poll(), this.#options.pollMs ?? POLL_MS).unref();
  }

  async #poll(): Promise<void> {
    const paths = STORES.map((kind) => this.#settings(`ssl.${kind}.location`));
    const content = contentOf(await Promise.all(paths.map(async (path) => (path ? tryRead(path) : null))));
    if (this.#timer === null) return;
    this.#schedulePoll();
    this.#warnOfExpiry();
    // A file that is still being written differs between two polls.
    const isSettled = content === this.#polled;
    this.#polled = content;
    const hasBecomeValid = this.#outdated !== null && isCurrent(this.#outdated);
    if (!isSettled || (content === this.#attempted && !hasBecomeValid)) return;
    this.#attempted = content;
    this.#reload();
  }

  #reload(): void {
    const { name, logger } = this.#options;
    this.#isRejected = false;
    this.#outdated = null;
    try {
      const loaded = loadTls(this.#settings, readFiles(this.#settings));
      if (this.#isInUse(loaded)) return;
      this.#outdated = outdatedOf(loaded.certificate, loaded.known);
      this.#checkReplacement(loaded);
      this.#loaded = loaded;
    } catch (error) {
      this.#isRejected = true;
      const reason = error instanceof Error ? error.message : String(error);
      logger("error", `cannot reload the certificates of ${name}: ${reason}; the previous ones stay in use`);
      return;
    }
    logger("info", `reloaded the certificates of ${name}; valid until ${this.#expiry()}`);
    for (const listener of this.#listeners) listener();
  }

  #isInUse({ options }: LoadedTls): boolean {
    return JSON.stringify(options) === JSON.stringify(this.options);
  }

  #checkReplacement(loaded: LoadedTls): void {
    const outdated = outdatedOf(loaded.certificate, loaded.known);
    if (outdated !== null) throw new TlsSettingError(describeOutdated(outdated));
    if (loaded.options.ca === undefined && this.options.ca !== undefined)
      throw new TlsSettingError("the trust store cannot be removed without a restart");
    this.#options.check?.(loaded);
  }

  #warnOfExpiry(): void {
    const nowMs = Date.now();
    if (this.expiresMs - nowMs >= EXPIRY_WARNING_MS || nowMs - this.#warnedAtMs < WARN_EVERY_MS) return;
    this.#warnedAtMs = nowMs;
    const { name, logger } = this.#options;
    logger("warn", `the certificate of ${name} is valid only until ${this.#expiry()}; renew it`);
  }

  #expiry(): string {
    return new Date(this.expiresMs).toISOString();
  }
}

async function tryRead(path: string): Promise<Buffer | null> {
  try {
    return isStoreFile(await stat(path)) ? await readFile(path) : null;
  } catch {
    return null;
  }
}

function contentOf(files: readonly (Buffer | null)[]): string {
  return files.map((file) => file?.toString("base64")).join(" ");
}
