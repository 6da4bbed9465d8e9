// Control characters in header values. RFC 9110 section 5.5 calls them invalid, has CR, LF and NUL refused or replaced
// by a space, and leaves the others to the recipient. Some software refuses a whole message for one of them, so two
// ways to the same page would give two results. **Decided:** a request with one is refused, since no legitimate client
// sends it; in an origin's response it becomes a space, since clients cannot fix it. A tab is white space, and bytes
// beyond ASCII are opaque: both pass.

// biome-ignore lint/suspicious/noControlCharactersInRegex: they are its subject.
const CONTROL = /[\x00-\x08\x0a-\x1f\x7f]/;

/** Whether a value has a control character other than a tab. */
export const hasControl = (value: string): boolean => CONTROL.test(value);

/** Replaces each control character by a space. */
export const withoutControls = (value: string): string => (hasControl(value) ? value.split(CONTROL).join(" ") : value);
