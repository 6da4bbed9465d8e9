// Runs before each unit test file. `tmpdir()` becomes the run's own folder (fixtures/bundle-once.node.ts), which is
// removed at its end. A folder for each file would not do: packages stay loaded, and may remember a path in it.

process.env.TMPDIR = process.env.MERIDIAN_TEST_BUNDLES;
