const { NODE_OPTIONS, FLOTILLA_TEST_BUNDLES, FLOTILLA_TEST_STARTS } = process.env;

/** The variables that make a process load the test runner's bundles (scripts/fast-start.cjs). Add them to a clean environment. */
export const fastStartEnv: NodeJS.ProcessEnv = { NODE_OPTIONS, FLOTILLA_TEST_BUNDLES, FLOTILLA_TEST_STARTS };
