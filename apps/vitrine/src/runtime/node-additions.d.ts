/** APIs that are missing from the pinned `@types/node`. Add one only if the versions in `OLDEST_NODES` have it. */

declare module "http" {
  interface ServerOptions<Request, Response> {
    /** Since Node 22.21 and 24.9. */
    shouldUpgradeCallback?: (request: IncomingMessage) => boolean;
  }
}

declare module "fs" {
  /** The exception: since Node 24.4. A lint rule restricts it to tests. */
  function mkdtempDisposableSync(prefix: string): Disposable & { readonly path: string; remove(): void };
}
