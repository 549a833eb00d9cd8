const NAMED = /^(\/v1)?\/clusters\/([^/?]+)(.*)$/s;

/**
 * Splits `/clusters/prod/topics` or `/v1/clusters/prod/topics` into the cluster name and the remaining path. Returns
 * null for other paths.
 */
export function readClusterPath(url: string): { readonly name: string; readonly rest: string } | null {
  const match = NAMED.exec(url);
  if (match === null) return null;
  const [, version = "", name = "", rest = ""] = match;
  return { name, rest: `${version}${rest.startsWith("/") ? "" : "/"}${rest}` };
}

export function withoutCluster(url: string): string {
  return readClusterPath(url)?.rest ?? url;
}
