// The format of the settings in an applied version. Versions are events that all hubs share and never change, so a
// migration runs on a copy whenever one is read. The number is the member `format`. Format 1 is written without it,
// because release 0.1.0 refuses members that it does not know.

import { FIRST_FORMAT, planMigration, presentFormat, type StoredFormat } from "./format.ts";

type StoredSettings = Readonly<Record<string, unknown>>;
export type SettingsFormat = StoredFormat<(settings: StoredSettings) => StoredSettings>;

/** A setting that changes its meaning needs a migration. A renamed one does not: validation reads old spellings. */
const SETTINGS_FORMAT: SettingsFormat = { name: "the applied configuration", migrations: [] };

/** Settings as a version stores them. */
export function withFormat(settings: StoredSettings, format: SettingsFormat = SETTINGS_FORMAT): StoredSettings {
  const present = presentFormat(format);
  return present === FIRST_FORMAT ? settings : { ...settings, format: present };
}

export type MigratedSettings =
  | { readonly kind: "migrated"; readonly settings: StoredSettings }
  | { readonly kind: "refused"; readonly detail: string };

/** A version's settings in the present format, without the number. */
export function migrateSettings(stored: StoredSettings, format: SettingsFormat = SETTINGS_FORMAT): MigratedSettings {
  const { format: found, ...settings } = stored;
  const plan = planMigration(format, found);
  if (plan.kind === "refused") return plan;
  return {
    kind: "migrated",
    settings: plan.steps.reduce<StoredSettings>((before, { migrate }) => migrate(before), settings),
  };
}
