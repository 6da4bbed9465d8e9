// What marks a trial: Meridian on workers.dev, as `meridian deploy --trial` uploads it (control-plane/deploy/trial/).
// The commands replace or delete only Workers that have this mark.

/** The mark: a binding of both Workers, which no code calls. A variable would outlast a real deployment with `keep_vars`. */
export const TRIAL_BINDING = "MERIDIAN_TRIAL";

/** The variable with the host of the trial's site. */
export const TRIAL_VARIABLE = "MERIDIAN_TRIAL_SITE";
