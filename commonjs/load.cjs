// Node.js and bundlers load Flotilla's ES modules directly. The files in this directory serve loaders that only understand
// CommonJS, such as Jest's. Jest replaces `require`, `process` and `node:module` in its sandbox, so this file takes the real
// `require` from the main context. The process then holds one copy of Flotilla, however many test files load it.
const { runInThisContext } = require('node:vm');

const nativeRequire = runInThisContext('process').getBuiltinModule('node:module').createRequire(__filename);

/** Returns the exports of an ES module as a plain object, on which `jest.spyOn` can replace functions. */
exports.load = (path) => Object.defineProperty({ ...nativeRequire(path) }, '__esModule', { value: true });
