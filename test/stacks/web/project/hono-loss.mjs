// Prints the answers of Hono for handlers that set headers and lose their lock, behind more and more middleware.
import { withLock } from 'holdfast/fetch';
import { createTestCluster } from 'holdfast/testing';
import { Hono } from 'hono';
import { cors } from 'hono/cors';

const cluster = await createTestCluster({ nodes: 1 });
const client = cluster.client('shop');

function setsHeaders(c, next) {
  c.header('Cache-Control', 'no-store');
  c.header('Set-Cookie', 'visit=1');
  return next();
}

const endings = [(c) => c.text('paid'), (c) => c.redirect('/paid'), () => Promise.reject(new Error('failed'))];
const answers = [];
for (const middleware of [[], [setsHeaders], [cors(), setsHeaders]]) {
  for (const end of endings) {
    const handler = withLock(client, `orders/${answers.length}`, async (handle, c) => {
      c.header('Set-Cookie', 'paid=yes', { append: true });
      c.header('Cache-Control', 'public, max-age=3600');
      await cluster.lose(handle);
      return end(c);
    });
    const response = await new Hono().get('/', ...middleware, handler).request('/');
    answers.push({ status: response.status, body: await response.text(), ...Object.fromEntries(response.headers) });
  }
}
process.stdout.write(JSON.stringify(answers), () => process.exit());
