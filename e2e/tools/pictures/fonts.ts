import { writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * The Chromium from npm ships one font and hides the system's, so it has no monospace font. This writes a fontconfig
 * file with both and returns the environment that selects it. Other browsers need nothing.
 */
export function withSystemFonts(dir: string): Record<string, string> {
  const own = process.env["FONTCONFIG_PATH"];
  if (own === undefined) return {};
  const file = join(dir, "fonts.conf");
  writeFileSync(
    file,
    `<?xml version="1.0"?><!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig><dir>${own}</dir><dir>/usr/share/fonts</dir><cachedir>${join(dir, "fonts-cache")}</cachedir></fontconfig>\n`,
  );
  return { FONTCONFIG_FILE: file };
}
