/** Ends the notice of a broker that would benefit from gateway workers. `flotilla doctor` recognizes the notice by this text. */
export const workersAdvice = 'set gateway.workers to auto and restart the broker';
