// Loaded before a program, to lead its connections through proxies. TEST_ROUTES has, for each address that the program
// dials, the port of loopback to use instead and how long the connect takes: {"HOST:PORT": {"port": 7500, "connectMs": 600}}.
import { Socket } from 'node:net';

const routes = JSON.parse(process.env.TEST_ROUTES);
const { connect } = Socket.prototype;

function routed(options) {
  const route = routes[`${options?.host}:${options?.port}`];
  if (route === undefined) return options;
  // The system connects at once on loopback. A slow lookup keeps the socket connecting for as long as a real link would.
  const lookup = (_name, _options, done) => setTimeout(done, route.connectMs, null, '127.0.0.1', 4);
  return { ...options, host: 'localhost', port: route.port, lookup, autoSelectFamily: false };
}

Socket.prototype.connect = function (first, ...others) {
  // `net.connect` passes its arguments as one marked array.
  if (!Array.isArray(first)) return connect.call(this, routed(first), ...others);
  first[0] = routed(first[0]);
  return connect.call(this, first);
};
