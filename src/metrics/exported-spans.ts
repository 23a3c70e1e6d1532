import type { Attributes, Span, SpanStatusCode, Tracer } from '@opentelemetry/api';
import { codeOf } from '../platform/index.ts';
import { type AcquireMessage, acquireChannel, type UseMessage, useChannel } from './channels.ts';

/** `SpanStatusCode.ERROR`. The types alone are imported, so this package works with every copy of the API. */
const failed: SpanStatusCode.ERROR = 2;

const nothing = (): void => undefined;

/** Makes spans for the acquires and uses of one node or client. The returned function ends that. */
export function exportSpans(provider: object, tracer: Tracer): () => void {
  const spans = new WeakMap<object, Span>();
  const end = (message: AcquireMessage | UseMessage, attributes: Attributes): void => {
    const span = spans.get(message);
    if (span === undefined) return;
    span.setAttributes(attributes);
    if (message.error !== undefined) fail(span, message.error);
    span.end();
  };
  const acquires = {
    start(message: AcquireMessage): void {
      if (message.provider !== provider) return;
      const attributes = { 'holdfast.lock.names': [...message.names], 'holdfast.lock.kind': message.kind };
      spans.set(message, tracer.startSpan('holdfast.acquire', { attributes }));
    },
    asyncEnd(message: AcquireMessage): void {
      if (message.queuedAt !== undefined) spans.get(message)?.addEvent('queued', message.queuedAt);
      end(message, { 'holdfast.granted': message.error === undefined && message.result !== null });
    },
    end: nothing,
    asyncStart: nothing,
    error: nothing,
  };
  const uses = {
    start(message: UseMessage): void {
      if (message.provider !== provider) return;
      const attributes = {
        'holdfast.lock.names': [...message.names],
        'holdfast.lock.fencing_tokens': [...message.tokens],
      };
      const { run } = message;
      // The span must be active while the function runs, so that the spans of the function become its children.
      message.run = (fn) =>
        tracer.startActiveSpan('holdfast.hold', { attributes }, (span) => {
          spans.set(message, span);
          return run(fn);
        });
    },
    asyncEnd: (message: UseMessage): void => end(message, {}),
    end: nothing,
    asyncStart: nothing,
    error: nothing,
  };
  acquireChannel.subscribe(acquires);
  useChannel.subscribe(uses);
  return () => {
    acquireChannel.unsubscribe(acquires);
    useChannel.unsubscribe(uses);
  };
}

function fail(span: Span, error: unknown): void {
  const { code, message } = describe(error);
  span.setAttribute('error.type', code);
  span.recordException({ name: code, message });
  span.setStatus({ code: failed, message });
}

/** Functions of users can throw anything. */
function describe(error: unknown): { readonly code: string; readonly message: string } {
  if (typeof error !== 'object' || error === null) return { code: typeof error, message: String(error) };
  const name = 'name' in error ? String(error.name) : 'Error';
  const code = codeOf(error) ?? name;
  return { code, message: 'message' in error ? String(error.message) : '' };
}
