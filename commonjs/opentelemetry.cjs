module.exports = require('./load.cjs').load('../dist/src/client/telemetry/opentelemetry.js');
