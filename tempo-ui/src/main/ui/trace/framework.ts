import type { Attribute } from '../api/values';
import { after, ERROR, INTERNAL, type Trace } from './model';

/** How the instrumentations of Express, Koa, Fastify and similar frameworks name the spans of their layers. */
const LAYER = /^(?:middleware|request handler|router)(?: - |$)/;

/** The attributes that these instrumentations and their SDKs set. */
const OF_FRAMEWORK =
  /^(express|koa|fastify|hapi|restify|connect|router|nestjs|plugin|hook|http|url|code|otel|thread|sentry|error|service)\./;

/** The attributes that the application has set on the span of a layer, as `getActiveSpan()` makes it do; none for other spans. */
export function ownAttributes(name: string, attributes: Attribute[]): Attribute[] {
  return LAYER.test(name) ? attributes.filter(({ key }) => !OF_FRAMEWORK.test(key)) : [];
}

/** With more of the trace's duration as its own time, a layer explains why the request was slow. */
const NOTABLE_SHARE = 0.2;

/**
 * Marks with 1 the spans that only wrap the work of a request in the layers of a web framework. A layer in which an
 * error began, much time was spent or the application has recorded something is not marked.
 */
export function frameworkSpansIn(trace: Trace): Uint8Array {
  const isLayer = trace.texts.map((text) => LAYER.test(text));
  const marked = new Uint8Array(trace.count);
  let nextError = trace.count;
  for (let place = trace.count - 1; place >= 0; place--) {
    const hasFailed = trace.status[place] === ERROR;
    const beginsError = hasFailed && nextError >= after(trace, place);
    marked[place] = Number(
      isLayer[trace.name[place]!] === true &&
        trace.kind[place] === INTERNAL &&
        trace.parent[place]! >= 0 &&
        !beginsError &&
        trace.annotated[place] === 0 &&
        trace.self[place]! <= NOTABLE_SHARE * trace.duration,
    );
    nextError = hasFailed ? place : nextError;
  }
  return marked;
}
