import { closeSync, openSync } from 'node:fs';
import { isatty } from 'node:tty';

/**
 * Preserves the exit code of a process whose terminal has been closed. Node.js resets the terminal's mode at exit, and versions
 * before 24 crash if the terminal is gone. To prevent the crash, this function installs an exit handler that replaces the closed
 * terminal's file descriptors with /dev/null.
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
