// Identifies a trial deployment: Meridian on workers.dev, as `meridian deploy --trial` uploads it
// (control-plane/deploy/trial/). The trial's commands replace or delete only Workers that have `TRIAL_BINDING`.

/**
 * An unused binding that marks both Workers of a trial deployment. A variable would not do: with `keep_vars`, it would
 * survive a real deployment.
 */
export const TRIAL_BINDING = "MERIDIAN_TRIAL";

/** The variable with the host of the trial's site. */
export const TRIAL_VARIABLE = "MERIDIAN_TRIAL_SITE";
