/** Seeds every property test that names no seed of its own, so that a run can be repeated. PROPERTY_SEED picks another. */
import * as fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED ?? 1) });
