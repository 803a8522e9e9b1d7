import { closeSync, openSync } from 'node:fs';
import { isatty } from 'node:tty';

/**
 * Keeps the process from crashing at exit if its terminal has been closed, which would change the exit code. At exit, Node.js
 * resets the terminal's mode, and versions before 24 abort if the terminal is gone. This function therefore replaces the closed
 * terminal's file descriptors with /dev/null at exit.
 */
export function outliveTerminal(): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on('exit', () => {
    for (const fd of terminals.filter((terminal) => !isatty(terminal))) {
      closeSync(fd);
      openSync('/dev/null', 'r+');
    }
  });
}
