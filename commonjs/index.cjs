module.exports = require('./load.cjs').load('../dist/src/client/index.js');
