// The two browsers that `init` and `doctor` imitate when they visit a site, to find out whether phones get other pages.
// Both name the tool at their end, so that the site's owner can tell its requests in a log.

const agentOf = (system: string, product: string): string =>
  `Mozilla/5.0 (${system}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 ${product}/537.36 meridian-doctor`;

export const DESKTOP_AGENT = agentOf("X11; Linux x86_64", "Safari");

export const PHONE_AGENT = agentOf("Linux; Android 10; K", "Mobile Safari");
