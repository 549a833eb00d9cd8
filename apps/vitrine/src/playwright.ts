/** `import { expect, test } from "vitrine/playwright"`: a cluster for each worker, cleared before each test. */
import {
  test as base,
  type PlaywrightTestArgs,
  type PlaywrightTestOptions,
  type PlaywrightWorkerArgs,
  type PlaywrightWorkerOptions,
  type TestType,
} from "@playwright/test";
import { hasTrustedKeys, trustInThisProcess, withTrustedKeys } from "./certificate-trust.ts";
import { keepsFailedClusters } from "./failure-report.ts";
import {
  type PageTokenOptions,
  type RunningVitrine,
  type SecuredVitrine,
  startVitrine,
  type VitrineOptions,
} from "./index.ts";

export { expect } from "@playwright/test";

export interface VitrineFixtures {
  /** The worker's cluster, cleared for this test. Pages have its address as `window.VITRINE_URL`. */
  vitrine: RunningVitrine;
  /** The same cluster, with the members that `secure: true` adds. */
  securedVitrine: SecuredVitrine;
  /** On a secured cluster, pages get a page token with these permissions as `window.VITRINE_TOKEN`. */
  vitrinePageToken: PageTokenOptions | undefined;
}

export interface VitrineWorkerFixtures {
  /** The options of `startVitrine()`. The origin of the project's `baseURL` is added to `allowOrigins`. */
  vitrineOptions: VitrineOptions;
  /** The same cluster for `beforeAll` and for worker fixtures, such as one that starts a backend. */
  workerVitrine: RunningVitrine;
}

/** Separate from the test's timeout, so that a test that timed out still gets its report. */
const CLEAR_AND_REPORT_TIMEOUT_MS = 120_000;
/** The longest lifetime, because a page cannot renew this token. */
const PAGE_TOKEN_LIFETIME_S = 3_600;

const isSecured = (cluster: RunningVitrine): cluster is SecuredVitrine => "security" in cluster;

function secured(cluster: RunningVitrine, fixture: string): SecuredVitrine {
  if (isSecured(cluster)) return cluster;
  throw new Error(`${fixture} requires a secured cluster; add secure: true to vitrineOptions`);
}

export const test: TestType<
  PlaywrightTestArgs & PlaywrightTestOptions & VitrineFixtures,
  PlaywrightWorkerArgs & PlaywrightWorkerOptions & VitrineWorkerFixtures
> = base.extend<VitrineFixtures, VitrineWorkerFixtures>({
  vitrineOptions: [{}, { scope: "worker", option: true }],
  workerVitrine: [
    async ({ vitrineOptions }, use, { project }) => {
      // Playwright sets the variable for a `webServer` with a `port`.
      const baseUrl = project.use.baseURL ?? process.env["PLAYWRIGHT_TEST_BASE_URL"] ?? "";
      const own = /^https?:/i.test(baseUrl) ? [new URL(baseUrl).origin] : [];
      const allowOrigins = [...own, ...(vitrineOptions.allowOrigins ?? [])];
      const cluster = await startVitrine({ ...vitrineOptions, allowOrigins });
      if (isSecured(cluster)) trustInThisProcess(cluster.security.ca);
      await use(cluster);
      await cluster.stop();
    },
    // `startVitrine()` limits its own waits.
    { scope: "worker", timeout: 0 },
  ],
  launchOptions: [
    async ({ launchOptions, browserName, workerVitrine }, use) => {
      if (!isSecured(workerVitrine) || browserName !== "chromium") return use(launchOptions);
      await use({ ...launchOptions, args: withTrustedKeys(launchOptions.args ?? [], workerVitrine.security.caFile) });
    },
    { scope: "worker" },
  ],
  // Playwright cannot give Firefox, WebKit or a remote browser one certificate to trust. The arguments are also missing
  // if a file has replaced `launchOptions`.
  ignoreHTTPSErrors: async ({ ignoreHTTPSErrors, launchOptions, connectOptions, workerVitrine }, use) => {
    const isTrusted = connectOptions === undefined && hasTrustedKeys(launchOptions.args ?? []);
    await use(ignoreHTTPSErrors || (isSecured(workerVitrine) && !isTrusted));
  },
  vitrine: [
    async ({ workerVitrine }, use, testInfo) => {
      await workerVitrine.clear();
      await use(workerVitrine);
      if (testInfo.status === testInfo.expectedStatus || !["failed", "timedOut"].includes(testInfo.status!)) return;
      // Playwright replaces the worker after a failure, so the next test does not get a kept cluster.
      const body = await workerVitrine.report();
      await testInfo.attach("vitrine", { body, contentType: "text/plain" });
      // Terminal reporters print only the beginning of an attachment, and the console link is at its end.
      if (keepsFailedClusters()) process.stderr.write(body);
    },
    { auto: true, timeout: CLEAR_AND_REPORT_TIMEOUT_MS },
  ],
  securedVitrine: ({ vitrine }, use) => use(secured(vitrine, "securedVitrine")),
  vitrinePageToken: [undefined, { option: true }],
  context: async ({ context, vitrine, vitrinePageToken }, use) => {
    await context.addInitScript(`window.VITRINE_URL = ${JSON.stringify(vitrine.url)};`);
    if (vitrinePageToken !== undefined) {
      const options = { expiresInS: PAGE_TOKEN_LIFETIME_S, ...vitrinePageToken };
      const token = await secured(vitrine, "vitrinePageToken").createPageToken(options);
      await context.addInitScript(`window.VITRINE_TOKEN = ${JSON.stringify(token)};`);
    }
    await use(context);
  },
});
