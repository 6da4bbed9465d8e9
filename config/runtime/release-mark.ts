// Names the release inside the deployed script. `deploy` reads the number from the live script, to refuse an upgrade
// that skips a release (control-plane/deploy/account/old-release.node.ts). The text is one literal, so that no bundler
// splits it. A test compares it with the version in package.json.

export const RELEASE_MARK = "meridian-release/0.29.0";
