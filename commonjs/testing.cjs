module.exports = require('./load.cjs').load('../dist/src/testing/index.js');
