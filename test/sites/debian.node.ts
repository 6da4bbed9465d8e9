// Installs the Debian packages that a site test lacks. The tests start servers of their own, so the packages' services
// are not started. Without root or without Debian, the error says what to install.

import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { promisify } from "node:util";

/** Calls apt with the script's arguments. No service starts if policy-rc.d exits with 101, as it does in containers. */
const WITHOUT_SERVICES = `
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    trap 'rm $policy' EXIT
    printf '#!/bin/sh\\nexit 101\\n' >$policy
    chmod +x $policy
  fi
  apt-get update -qq
  apt-get -y -qq -o DPkg::Lock::Timeout=120 "$@" </dev/null`;

const isInstalled = (name: string): boolean =>
  /^Status: \w+ ok installed$/m.test(spawnSync("dpkg-query", ["--status", name], { encoding: "utf8" }).stdout ?? "");

/** Returns when all these packages are installed. Throws if some are missing and cannot be installed. */
export async function requirePackages(names: readonly string[]): Promise<void> {
  const missing = names.filter((name) => !isInstalled(name));
  if (missing.length === 0) return;
  const install = ["install", "--no-install-recommends", ...missing];
  if (process.getuid?.() !== 0 || !existsSync("/etc/debian_version")) {
    throw new Error(`this test needs packages of Debian 12. Install them with: sudo apt-get ${install.join(" ")}`);
  }
  console.log(`Installing ${missing.join(", ")} ...`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  // Test files run side by side, and apt allows one program at a time. It stays in this process's session, because
  // Linux applies `nice` only within one.
  await promisify(execFile)("flock", ["/run/lock/meridian-apt", "sh", "-ec", WITHOUT_SERVICES, "sh", ...install], {
    env,
  });
}
