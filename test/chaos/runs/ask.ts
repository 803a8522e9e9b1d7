// `node ask.js SOCKET VERB BROKER` sends one request to a test's supervisor, and exits with 0 when it is done.
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

const [, , socketPath = '', ...words] = process.argv;
const socket = connect(socketPath);
socket.write(`${words.join(' ')}\n`);
const response = await text(socket);
process.stdout.write(`${response}\n`);
if (response !== 'done') process.exitCode = 1;
