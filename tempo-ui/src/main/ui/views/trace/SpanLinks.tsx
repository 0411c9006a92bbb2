import { useLinks } from '../../api/server';
import { textOf, visible } from '../../api/values';
import { currentView } from '../../state/url';
import { endOf, idOf, nameOf, serviceOf, type Trace } from '../../trace/model';
import type { Details } from '../../trace/otlp';

/** Links from a span to other tools, from the server's configuration; only those for which the span has all fields. */
export function SpanLinks({ trace, place, details }: { trace: Trace; place: number; details: Details }) {
  const links = useLinks().flatMap(({ title, url }) => {
    const parts = url
      .split(/\{([^{}]+)\}/)
      .map((part, i) => (i % 2 === 0 ? part : fieldOf(trace, place, details, part.trim())));
    return parts.some((part) => part === undefined)
      ? []
      : [{ title, address: parts.map((part, i) => (i % 2 === 0 ? part : encodeURIComponent(part!))).join('') }];
  });
  return links.length === 0 ? null : (
    <div class="bar-of-actions">
      {links.map(({ title, address }) => (
        <a class="quiet" href={address} target="_blank" rel="noreferrer noopener">
          {`${visible(title)} ↗`}
        </a>
      ))}
    </div>
  );
}

function fieldOf(trace: Trace, place: number, details: Details, name: string): string | undefined {
  const millis = (nanos: number) => String(trace.start / 1_000_000n + BigInt(Math.floor(nanos / 1e6)));
  const own: Record<string, () => string | undefined> = {
    'trace:id': () => currentView().id,
    'span:id': () => idOf(trace, place),
    name: () => nameOf(trace, place),
    start: () => millis(trace.from[place]!),
    end: () => millis(endOf(trace, place) + 1e6),
    'resource.service.name': () => serviceOf(trace, place),
  };
  if (own[name]) {
    return own[name]();
  }
  const [, scope, key] = /^(span|resource)\.([^]+)$/.exec(name) ?? [];
  const found = (scope === 'span' ? details.attributes : scope === 'resource' ? details.resource : []).find(
    (attribute) => attribute.key === key,
  );
  return found && textOf(found.value);
}
