/** The files in a secured cluster's `security` directory. */
import { chmodSync, chownSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { ignoreInGit } from "../node/git-ignore.ts";
import { readIfExists, replaceFile } from "../data-directory/atomic-file.ts";

export const SECURITY_DIRECTORY = "security";
export const ADMIN_USERNAME = "admin";
export const PASSWORD_VARIABLE = "VITRINE_ADMIN_PASSWORD";
export const GATEWAY_NAME = "gateway";

export type SecurityFiles = ReturnType<typeof securityFiles>;

export function securityFiles(dataDir: string) {
  const directory = join(dataDir, SECURITY_DIRECTORY);
  const at = (name: string) => join(directory, name);
  return {
    directory,
    /** The cluster CA. Nodes trust nothing else from each other. */
    authority: at("cluster-ca.pem"),
    authorityKey: at("cluster-ca.key"),
    /** What clients trust: the cluster CA, and the CA of the user's own certificate. */
    trust: at("ca.pem"),
    admin: at("admin.json"),
    /** The paths of the user's own certificate, and the key store that is assembled from them. */
    ownPaths: at("own-certificate.json"),
    ownKeyStore: at("own-certificate.pem"),
    /** The names of the security settings that the last start got from outside the directory. */
    requiredSettings: at("required-settings.json"),
    /** In a bundle's host: the names that were added to the bundle and removed from it. */
    allowedHosts: at("allowed-hosts.json"),
    clientProperties: at("client.properties"),
    librdkafkaProperties: at("librdkafka.properties"),
    curlConfig: at("curl.conf"),
    /** Key and certificate of `node-<id>` or `gateway`. */
    keyStoreOf: (commonName: string) => at(`${commonName}.pem`),
  };
}

/**
 * `.gitignore` patterns for these files and their temporary copies. A project may have its own `security` directory.
 */
export function securityPatterns(): string[] {
  const { directory: _directory, allowedHosts: _ofHosts, keyStoreOf, ...files } = securityFiles("");
  const paths = [...Object.values(files), keyStoreOf("node-[0-9]*"), keyStoreOf(GATEWAY_NAME)];
  return paths.map((path) => `/${SECURITY_DIRECTORY}/${basename(path)}*`);
}

export function makeSecurityDirectory({ directory }: SecurityFiles): void {
  makePrivateDirectory(directory);
  ignoreInGit(dirname(directory), securityPatterns());
}

export function makePrivateDirectory(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(path, 0o700);
}

/** Writes atomically, because nodes reload these files, and only if the content differs. */
export function writePrivate(path: string, text: string): void {
  if (readIfExists(path) === text) return;
  const temporary = `${path}.${process.pid}.new`;
  writeFileSync(temporary, text, { mode: 0o600, flush: true });
  // After `sudo vitrine reset-password`, the cluster's own user must still be able to read the file.
  const { uid, gid } = statSync(dirname(path));
  if (process.getuid?.() === 0 && uid !== statSync(temporary).uid) chownSync(temporary, uid, gid);
  replaceFile(temporary, path);
}
