import { h, render, type VNode } from 'preact';

import { HasBanner } from '../../state/missing';

const LOOK_EVERY_MILLIS = 100;
const POLICY = "default-src 'none'; style-src 'unsafe-inline'";
/** What is of no use without a script. */
const CONTROLS = 'button:not(.fold), .reader, .more-differences, dt:has(+ .examples), .examples';

/**
 * Renders views out of sight, and returns them as an HTML file without scripts. The browser serializes the
 * elements, so text stays text. Rejects if a view has failed to load.
 */
export async function staticPage(title: string, content: VNode, signal: AbortSignal): Promise<Blob> {
  const style = await styleSheet(signal);
  const stage = Object.assign(document.createElement('div'), { className: 'offstage', inert: true });
  document.body.append(stage);
  try {
    render(h(HasBanner.Provider, { value: false }, content), stage);
    // A response can start another request, so the views must be complete twice in a row.
    for (let calm = 0; calm < 2; calm = isComplete(stage) ? calm + 1 : 0) {
      stage.querySelectorAll<HTMLElement>('.rest[aria-expanded=false]').forEach((button) => button.click());
      stage.querySelectorAll('details').forEach((fold) => (fold.open = true));
      await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MILLIS));
      signal.throwIfAborted();
    }
    const problem = stage.querySelector('.problem');
    if (problem) {
      throw new Error(problem.firstChild!.textContent!);
    }
    freeze(stage);
    return new Blob(
      [
        '<!doctype html><html lang="en"><head><meta charset="utf-8">',
        `<meta http-equiv="Content-Security-Policy" content="${POLICY}">`,
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        Object.assign(document.createElement('title'), { textContent: title }).outerHTML,
        `<style>${style}</style></head><body><main>${stage.innerHTML}</main></body></html>`,
      ],
      { type: 'text/html' },
    );
  } finally {
    render(null, stage);
    stage.remove();
  }
}

async function styleSheet(signal: AbortSignal): Promise<string> {
  const response = await fetch(document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')!.href, { signal });
  if (!response.ok) {
    throw new Error(`The style sheet cannot be read (HTTP ${response.status}). Reload the page.`);
  }
  return response.text();
}

/** Charts and waterfalls draw only once they know their size. */
function isComplete(stage: HTMLElement): boolean {
  return (
    !stage.querySelector('.older, .plot:not(:has(svg)), .rest[aria-expanded=false], details:not([open])') &&
    [...stage.querySelectorAll('.waterfall')].every(
      (tree) => tree.querySelectorAll('[role=row]').length === Number(tree.getAttribute('aria-rowcount')),
    )
  );
}

function freeze(stage: HTMLElement): void {
  stage.querySelectorAll(CONTROLS).forEach((control) => control.remove());
  stage
    .querySelectorAll('.fold')
    .forEach((fold) => fold.replaceWith(Object.assign(document.createElement('span'), { className: 'fold' })));
  stage.querySelectorAll<HTMLAnchorElement>('a[href]').forEach((link) => link.setAttribute('href', link.href));
  stage.querySelectorAll('details').forEach((fold) => (fold.open = false));
  // The rows of several waterfalls have the same ids.
  stage
    .querySelectorAll('.waterfall, .row')
    .forEach((one) => ['id', 'tabindex', 'aria-activedescendant'].forEach((name) => one.removeAttribute(name)));
  stage
    .querySelectorAll('.plot svg')
    .forEach((chart) =>
      chart.setAttribute('viewBox', `0 0 ${chart.getAttribute('width')} ${chart.getAttribute('height')}`),
    );
}
