import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { ApiError, isOutage } from '../api/client';
import { visible } from '../api/values';
import { useBanner } from '../state/missing';
import { reloadAllTabs } from '../state/signIn';
import { CANCELLED, retry } from '../state/work';
import { hue } from './colour';

/** As a `ref`, focuses an element when it is mounted. */
export function focusFirst(element: HTMLElement | null): void {
  element?.focus();
}

export function Service({ name }: { name: string }) {
  return (
    <span class="service" style={hue(name)}>
      {visible(name)}
    </span>
  );
}

const STATEMENT = /^\(*(select|insert|update|delete|merge|upsert|with|call|exec)\b.*\b(from|into|set|\w+ ?\()/i;

/** The name of an operation, an SQL statement in monospace, and what it calls. */
export function Operation({ name, peer }: { name: string; peer?: string }) {
  return (
    <>
      {STATEMENT.test(name) ? <code class="statement">{visible(name)}</code> : visible(name)}
      {peer && <span class="peer">{visible(` to ${peer}`)}</span>}
    </>
  );
}

export function Copy({
  text,
  label,
  children,
}: {
  text: string | (() => string);
  label: string;
  children: ComponentChildren;
}) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    await copyText(typeof text === 'string' ? text : text());
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  return (
    <button
      type="button"
      class="quiet"
      aria-label={typeof children === 'string' ? undefined : label}
      title={label}
      onClick={copy}
    >
      {done ? 'Copied' : children}
    </button>
  );
}

export function CopyIcon() {
  return (
    <svg
      width="14"
      height="14"
      viewBox="0 0 14 14"
      fill="none"
      stroke="currentColor"
      stroke-width="1.3"
      aria-hidden="true"
    >
      <rect x="4.5" y="4.5" width="8" height="8" rx="1.5" />
      <path d="M9.5 4.5v-2a1 1 0 0 0-1-1h-6a1 1 0 0 0-1 1v6a1 1 0 0 0 1 1h2" />
    </svg>
  );
}

async function copyText(text: string): Promise<void> {
  if (navigator.clipboard) {
    return navigator.clipboard.writeText(text);
  }
  // Browsers provide the clipboard API only to pages over TLS or from localhost.
  const field = document.createElement('textarea');
  field.value = text;
  document.body.append(field);
  field.select();
  document.execCommand('copy');
  field.remove();
}

/** The parts of a page often fail for one reason, which only the first shows. The others say what is lacking. */
function hideRepeatedProblems(): void {
  const seen = new Set<string | undefined>();
  for (const problem of document.querySelectorAll<HTMLElement>('main [data-problem]:not(dialog *)')) {
    problem.toggleAttribute('data-repeated', seen.has(problem.dataset.problem));
    seen.add(problem.dataset.problem);
  }
}

/** An error message, with a way to recover if there is one. `part` says what the page lacks because of it. */
export function Problem({ failure, part }: { failure: unknown; part?: string }) {
  useLayoutEffect(() => {
    hideRepeatedProblems();
    return () => queueMicrotask(hideRepeatedProblems);
  }, [failure]);
  const error = failure instanceof ApiError ? failure : undefined;
  if (failure === CANCELLED || error?.wantsTenant) {
    return null; // Working and TenantForm say it once for the page
  }
  const text = failure instanceof Error ? failure.message : String(failure);
  return (
    <p class={isOutage(failure) ? 'note problem of-outage' : 'note problem'} role="alert" data-problem={text}>
      {part && <span class="lacking">{visible(part)}</span>}
      <span class="reason">{visible(part ? `: ${text}` : text)}</span>
      {error?.type === 'refused-by-proxy' ? (
        // Some proxies refuse an ended session so, and send only a page load to their login.
        <button type="button" onClick={reloadAllTabs}>
          Sign in again
        </button>
      ) : (
        (part || isOutage(failure) || error?.isTemporary || error?.type === 'too-large') && (
          <button type="button" onClick={() => retry()}>
            Try again
          </button>
        )
      )}
    </p>
  );
}

/** Stands for the content of a page until its first answer. */
export function Loading({ text }: { text: string }) {
  return (
    <p class="loading older" role="status">
      {text}
    </p>
  );
}

/** A notice that the page covers less than the requested time range. */
export function OnlyTheLast({ length }: { length: string | undefined }) {
  return length === undefined ? null : (
    <p class="note">{`This shows the last ${length} of the range, the limit for metrics queries.`}</p>
  );
}

/** What the server says about the limits of an answer. Missing data is in the page's banner. */
export function Warnings({ texts = [] }: { texts: string[] | undefined }) {
  return (
    <>
      {useBanner(texts).map((text) => (
        <p class="note">{visible(text)}</p>
      ))}
    </>
  );
}

/** The width of an element in pixels, updated on resize. */
export function useWidth<T extends HTMLElement>() {
  const element = useRef<T>(null);
  const [width, setWidth] = useState(0);
  useEffect(() => {
    if (!element.current) {
      return;
    }
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry?.contentRect.width ?? 0)));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return { element, width };
}
