import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, type IncomingMessage, type RequestOptions, request } from 'node:http';
import { text } from 'node:stream/consumers';

const agent = new Agent({ keepAlive: true, maxFreeSockets: 4_096 });

/** Sends a request over a connection that stays open. Returns the body, and throws unless the answer has `status`. */
export async function send(options: RequestOptions, status: number, body?: string): Promise<string> {
  const answered = await once(request({ agent, ...options }).end(body), 'response');
  const response: IncomingMessage = answered[0];
  const answer = await text(response);
  assert.equal(response.statusCode, status, answer);
  return answer;
}
