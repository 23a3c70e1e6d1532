import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';

const openapi = JSON.parse(readFileSync(new URL('../../docs/sidecar.openapi.json', import.meta.url), 'utf8'));

const ajv = new Ajv2020({ strict: false, formats: { int64: true } }).addSchema(openapi, 'openapi');

/** The statuses that the file covers with `default`. Any other one must be listed for its operation. */
const generalStatuses = [400, 404, 405, 413];

const schemaAt = (reference: string) => {
  const validate = ajv.getSchema(`openapi${reference}`);
  if (validate === undefined) throw new Error(`the OpenAPI file lacks ${reference}`);
  return validate;
};

export const isValidHoldRequest = (body: unknown): boolean =>
  schemaAt('#/components/schemas/HoldRequest')(body) === true;

interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly status: number;
  readonly body: unknown;
  /** Only answers from a socket have one. */
  readonly contentType?: string | undefined;
}

/** Throws unless the OpenAPI file describes this answer. Returns its operation and status, such as `renew 410`. */
export function checkAnswer({ method, path, status, body, contentType }: Exchange): string {
  const template = path.replace(/\/?(\?.*)?$/, '').replace(/^\/v1\/holds\/[^/]+/, '/v1/holds/{id}');
  const operation = openapi.paths[template]?.[method.toLowerCase()];
  const general = generalStatuses.includes(status) ? openapi.paths['/livez'].get.responses.default : undefined;
  const response = operation?.responses[status] ?? general;
  const shown = `${method} ${path} gave ${status} ${JSON.stringify(body)}`;
  if (response === undefined) throw new Error(`${shown}, and that status is not described`);
  const [type, content] = Object.entries<{ schema: { $ref: string } }>(response.content ?? {})[0] ?? [];
  if (contentType !== undefined && contentType !== type) throw new Error(`${shown} as ${contentType}`);
  const validate = content && schemaAt(content.schema.$ref);
  if (validate === undefined ? body !== undefined : !validate(body)) {
    throw new Error(`${shown}: ${ajv.errorsText(validate?.errors)}`);
  }
  return `${operation?.operationId} ${status}`;
}
