// What marks a trial: Meridian on workers.dev, as `meridian deploy --trial` uploads it (control-plane/deploy/trial/).
// The commands replace or delete only Workers that have this mark.

/** The variable that both Workers of a trial have, and no other. Its value is the host of the trial's site. */
export const TRIAL_VARIABLE = "MERIDIAN_TRIAL_SITE";
