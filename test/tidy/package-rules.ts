// Rules for packages: exact versions, a lockfile without hosts, and licences compatible with MIT.

/** The parts of package.json that are looked at. */
export interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly scripts?: Readonly<Record<string, string>>;
}

export const exactVersions = ({ dependencies = {}, devDependencies = {} }: Manifest): string[] =>
  Object.entries({ ...dependencies, ...devDependencies })
    .filter(([, version]) => !/^\d+\.\d+\.\d+(?:-[\w.]+)?$/.test(version))
    .map(([name, version]) => `${name} is wanted as ${version}, which is not one exact version`);

/** If a lockfile contains the addresses from which its packages came, every clone depends on that registry. */
export const hostsInLockfile = (text: string): string[] =>
  [...text.matchAll(/"resolved"|"https?:\/\/[^"]*\.tgz"/g)].map(([found]) => `the lockfile holds ${found}`);

export interface LockedPackage {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/**
 * Installed paths of the packages that a deployment or an installation may run. The lockfile's `dev` does not tell: it
 * is missing on a test tool that some library names as an optional peer, although users never get that tool.
 */
export function productionPaths(packages: Readonly<Record<string, LockedPackage>>): string[] {
  const found = new Set([""]);
  const resolve = (from: string, name: string): string | undefined => {
    const path = `${from && `${from}/`}node_modules/${name}`;
    if (path in packages) return path;
    return from === "" ? undefined : resolve(from.slice(0, Math.max(0, from.lastIndexOf("/node_modules/"))), name);
  };
  for (const path of found) {
    const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = packages[path];
    const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta?.[name]?.optional);
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      found.add(resolve(path, name) ?? "");
  }
  return [...found].slice(1);
}

/** Licences that permit a program under the MIT licence to include the package. */
const COMPATIBLE = new Set([
  "MIT",
  "MIT-0",
  "ISC",
  "0BSD",
  "BSD-2-Clause",
  "BSD-3-Clause",
  "Apache-2.0",
  "BlueOak-1.0.0",
  "CC0-1.0",
  "Unlicense",
]);

/** Whether an SPDX expression permits a compatible licence: one side of an OR, both sides of an AND. */
export const isCompatible = (licence: string): boolean =>
  licence
    .replace(/[()]/g, "")
    .split(/ OR /i)
    .some((choice) => choice.split(/ AND /i).every((name) => COMPATIBLE.has(name.trim())));
