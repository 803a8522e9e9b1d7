import {
  context,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  type Attributes,
  type Context,
  type Link,
  type Span,
  type SpanOptions,
} from '@opentelemetry/api';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { splitKey } from '../../model/resource-key.ts';
import type { Message, MessageOptions } from '../messages/message.ts';

/** The messaging operation that a span describes. Names follow version 1.45 of OpenTelemetry's semantic conventions for messaging. */
export interface Operation {
  readonly name: string;
  readonly type: 'create' | 'send' | 'receive' | 'process';
  /** The topic, as `name` or `namespace%name`. */
  readonly topic: string;
  readonly group?: string | undefined;
}

const kinds = {
  create: SpanKind.PRODUCER,
  send: SpanKind.PRODUCER,
  receive: SpanKind.CLIENT,
  process: SpanKind.CONSUMER,
} as const;
const tracer = trace.getTracer('flotilla');

export function startSpan(operation: Operation, options: SpanOptions = {}, parent?: Context): Span {
  const { name, type, group } = operation;
  const topic = splitKey(operation.topic);
  const attributes: Attributes = {
    // Use the same system name as the official RocketMQ clients, so that spans for a shared topic are grouped together.
    'messaging.system': 'rocketmq',
    'messaging.operation.name': name,
    'messaging.operation.type': type,
    'messaging.destination.name': topic.name,
    'rocketmq.namespace': topic.namespace === '' ? undefined : topic.namespace,
    'messaging.consumer.group.name': group === undefined ? undefined : splitKey(group).name,
    ...options.attributes,
  };
  // Also set the deprecated attribute names, because existing queries may depend on them.
  for (const [key, value] of Object.entries(attributes))
    if (key.startsWith('rocketmq.')) attributes[`messaging.${key}`] = value;
  return tracer.startSpan(`${name} ${topic.name}`, { ...options, kind: kinds[type], attributes }, parent);
}

/** Runs `work` and then ends the span. If `work` throws, records the error on the span and rethrows it. */
export async function during<T>(span: Span, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    fail(span, error);
    throw error;
  } finally {
    span.end();
  }
}

export function fail(span: Span, error: unknown): void {
  const { name, message } = toError(error);
  span.setAttribute('error.type', FlotillaError.is(error) ? error.code : name);
  span.setStatus({ code: SpanStatusCode.ERROR, message });
}

/**
 * Adds the span's trace context to a message's send options, so that consumers can continue the trace. The context is also copied
 * into the message properties, because OpenTelemetry's agent for the official Java client looks for it there.
 */
export function withContext<Options extends MessageOptions>(span: Span, options: Options): Options {
  if (options.traceContext !== undefined) return options;
  const headers: Record<string, string> = {};
  propagation.inject(trace.setSpan(context.active(), span), headers);
  const properties = { ...headers, ...options.properties };
  return { ...options, properties, traceContext: properties['traceparent'] };
}

/** Extracts the trace context from a message. */
export function contextOf({ traceContext, properties }: Message<unknown>): Context {
  const headers = traceContext === undefined ? properties : { traceparent: traceContext, ...properties };
  return propagation.extract(ROOT_CONTEXT, headers);
}

export function linkTo(message: Message<unknown>): readonly Link[] {
  const sender = trace.getSpanContext(contextOf(message));
  return sender === undefined
    ? []
    : [{ context: sender, attributes: { 'messaging.message.id': message.id } }];
}
