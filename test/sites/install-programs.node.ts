// Installs the sites' programs from Debian in one go, for CI. A test installs what it lacks by itself, but each run of apt
// reads all package lists again, and the tests beside it wait for its lock. With the argument `change`, it installs
// only what that gate needs.

import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { requirePackages } from "./debian.node.ts";
import { MEDIAWIKI_PACKAGES } from "./mediawiki.node.ts";
import { POSTGRES_PACKAGES } from "./postgres.node.ts";
import { TOMCAT_PACKAGES } from "./tomcat.node.ts";
import { WORDPRESS_PACKAGES } from "./wordpress.node.ts";

const OTHERS = ["ffmpeg", "gcc", "gitit", "php-laravel-framework", "python3-django"];
const browser = findBrowser() === undefined ? ["chromium-headless-shell"] : [];

const rarer =
  process.argv[2] === "change" ? [] : [...MEDIAWIKI_PACKAGES, ...POSTGRES_PACKAGES, ...TOMCAT_PACKAGES, ...OTHERS];

await requirePackages([...new Set([...WORDPRESS_PACKAGES, ...rarer, ...browser])]);
