import { existsSync } from "node:fs";
import { type Browser, chromium } from "@playwright/test";

export interface ChromiumLaunch {
  readonly executablePath: string;
  readonly args: readonly string[];
  /** Where this browser came from, for the log. */
  readonly origin: string;
}

const PACKAGED = "the packaged";

const SYSTEM = [
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
  "/usr/bin/google-chrome-stable",
];

/** Disable background network traffic, and allow running as root in a container. */
const ARGS = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** Default flags of @sparticuz/chromium that make a page crash fatal, or disable protections under test. */
const UNWANTED =
  /^--(?:single-process|no-zygote|in-process-gpu|disable-web-security|disable-site-isolation|allow-running-insecure|headless)/;

/**
 * Playwright's own Chromium if it is installed, else the system's, else the one inside the npm package
 * @sparticuz/chromium.
 */
export async function findChromium(): Promise<ChromiumLaunch> {
  const own = chromium.executablePath();
  if (existsSync(own)) return { executablePath: own, args: ARGS, origin: "Playwright's own" };
  const system = SYSTEM.find((path) => existsSync(path));
  if (system) return { executablePath: system, args: ARGS, origin: "the system's" };
  // The package extracts its shared libraries only if it detects AWS Lambda.
  process.env["AWS_LAMBDA_JS_RUNTIME"] ??= "nodejs26.x";
  const { default: packaged } = await import("@sparticuz/chromium");
  const args = packaged.args.filter((arg) => !UNWANTED.test(arg));
  return {
    executablePath: await packaged.executablePath(),
    args: [...args, ...ARGS],
    origin: PACKAGED,
  };
}

/**
 * The browser for tests. A full Chromium renders its own user interface for every context, even when headless, and
 * nearly doubles the CPU time of a test. So tests use the packaged headless shell where it runs, with the libraries
 * and fonts of the installed browser.
 */
export async function findChromiumForTests(): Promise<ChromiumLaunch> {
  const found = await findChromium();
  if (found.origin === PACKAGED || process.platform !== "linux" || process.arch !== "x64") return found;
  const { default: packaged } = await import("@sparticuz/chromium");
  return { executablePath: await packaged.executablePath(), args: ARGS, origin: PACKAGED };
}

export async function launchChromium(): Promise<Browser> {
  const { executablePath, args } = await findChromium();
  return chromium.launch({ executablePath, args: [...args] });
}
