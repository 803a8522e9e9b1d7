// Preloading this file makes a command treat its output pipes as a terminal.
process.stdout.isTTY = true;
process.stderr.isTTY = true;
