// Recognizes the names of this machine. Tools treat them differently: local tokens may be sent there, and no visitor of a
// deployment uses them.

/** Whether a host name is this machine's own: 127.0.0.0/8, ::1 or localhost. */
export const isLoopback = (hostname: string): boolean =>
  /^(127(\.\d{1,3}){3}|\[?::1\]?|localhost|.+\.localhost)$/i.test(hostname);
