// `deno-http2.mjs URL_OF_THE_GUARD` sends a ping from a listener that runs during a read, with and without the guard. It
// prints the order of events.
import { once } from 'node:events';
import http2 from 'node:http2';
import { connect } from 'node:net';

const { guardDenoSession } = await import(process.argv[2]);

const server = http2.createServer().on('stream', (stream) => {
  stream.respond();
  stream.on('data', (bytes) => stream.write(bytes));
});
await once(server.listen(0, '127.0.0.1'), 'listening');

async function eventsOf(prepare) {
  const socket = connect(server.address().port, '127.0.0.1');
  await once(socket, 'connect');
  const session = http2.connect('http://127.0.0.1', { createConnection: () => socket });
  prepare(session);
  const stream = session.request({ ':method': 'POST' }).resume();
  stream.write('first');
  await once(stream, 'data');

  const events = [];
  const write = socket.write.bind(socket);
  socket.write = (bytes) => {
    if (Buffer.from(bytes).includes('the ping')) events.push('write');
    return write(bytes);
  };
  stream.write('second');
  await new Promise((resolve) => {
    stream.once('data', () => {
      events.push('read begins');
      session.ping(Buffer.from('the ping'), (error) => resolve(events.push(error?.message ?? 'answer')));
      events.push('read ends');
    });
  });
  return events;
}

console.log(JSON.stringify({ plain: await eventsOf(() => {}), guarded: await eventsOf(guardDenoSession) }));
process.exit(0);
