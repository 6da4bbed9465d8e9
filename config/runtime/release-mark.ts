// Names the release inside the deployed script. `deploy` reads the number from the live script, to refuse an upgrade
// that skips a release (control-plane/deploy/account/old-release.node.ts). The text is one literal, so that no bundler
// splits it. A test compares it with the version in package.json.

export const RELEASE_MARK = "meridian-release/0.30.0";

/** The header of the control API's responses that holds `RELEASE_MARK`. It tells a dashboard that it is outdated. */
export const RELEASE_HEADER = "meridian-release";
