// The format of the settings in an applied version. Versions are events that all hubs share and never change, so a
// migration runs on a copy whenever one is read. The number is the member `format`. Format 1 is written without it,
// because release 0.1.0 refuses members that it does not know.

import { FIRST_FORMAT, planMigration, presentFormat, type StoredFormat } from "./format.ts";

type StoredSettings = Readonly<Record<string, unknown>>;
export type SettingsFormat = StoredFormat<(settings: StoredSettings) => StoredSettings>;

/**
 * The migrations of stored settings. A setting that changes its meaning needs one. A renamed one does not: validation
 * reads old spellings.
 */
const SETTINGS_FORMAT: SettingsFormat = { name: "the applied configuration", migrations: [] };

/** Adds the format number to settings that are to be stored, unless it is 1. */
export function withFormat(settings: StoredSettings, format: SettingsFormat = SETTINGS_FORMAT): StoredSettings {
  const present = presentFormat(format);
  return present === FIRST_FORMAT ? settings : { ...settings, format: present };
}

export type MigratedSettings =
  | { readonly kind: "migrated"; readonly settings: StoredSettings }
  | { readonly kind: "refused"; readonly detail: string };

/** Migrates stored settings to the current format, and removes their format number. */
export function migrateSettings(stored: StoredSettings, format: SettingsFormat = SETTINGS_FORMAT): MigratedSettings {
  const { format: found, ...settings } = stored;
  const plan = planMigration(format, found);
  if (plan.kind === "refused") return plan;
  return {
    kind: "migrated",
    settings: plan.steps.reduce<StoredSettings>((before, { migrate }) => migrate(before), settings),
  };
}
