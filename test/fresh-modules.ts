// Runs before each test file that shares its process with others. Much of the product keeps state in its modules for
// as long as an isolate lives, so each file gets new instances of the project's modules. Packages stay loaded.

import { vi } from "vitest";

vi.resetModules();
// An earlier file may have left these replaced.
vi.useRealTimers().unstubAllGlobals().unstubAllEnvs().restoreAllMocks();
