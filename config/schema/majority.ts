// Warns about a number of regions with which purges stop when one region is lost. A purge is accepted once two hubs
// have stored it, and complete once a majority has it (control-plane/membership/majority.ts). So with two regions both
// hubs are needed. That is a warning, not an error, since two may suffice.

/** A warning if losing one of this many regions would stop purges; otherwise undefined. */
export function noMajorityWarning(regions: number): string | undefined {
  if (regions !== 2) return undefined;
  return (
    "of two regions neither is a majority: if one is lost, the other serves clients as usual, but accepts no purge until it is " +
    "back; with three or more regions, purges continue"
  );
}
