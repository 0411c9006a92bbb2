import { withoutComments } from '../query/tokens';
import { isPlain } from '../query/typed';
import { withWordsFunction } from '../query/words';
import { choosing, following } from './chosen';
import { Store, useStore } from './store';
import type { View } from './view';

export type { View };

const shown = new Store(currentView());

export function currentView(): View {
  const view = Object.fromEntries(new URLSearchParams(location.search));
  return view.q ? { ...view, q: withWordsFunction(isPlain(view.q) ? view.q : withoutComments(view.q)) } : view;
}

/** The URL of a view. Parameters without a value are omitted; the tenant is kept. */
export function addressOf(view: View): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({ tenant: currentView().tenant, ...view })) {
    if (value) {
      query.set(name, value);
    }
  }
  return `?${query}`;
}

/** The URL of a view that a page leads to. The tabs there still have the query and time range that the user chose. */
export function linkTo(view: View): string {
  return addressOf(following(currentView(), view));
}

/** The URL of the current view with other parameters, for a link with which the user chooses a query or a time range. */
export function linkChoosing(parameters: View): string {
  return addressOf(choosing(currentView(), parameters));
}

/** Navigates to a view, as {@link linkTo} does. With `inPlace` it replaces the current history entry, so Back leads to the one before. */
export function show(view: View, inPlace = false): void {
  navigate(linkTo(view), inPlace);
}

function navigate(address: string, inPlace: boolean): void {
  if (inPlace) {
    history.replaceState(null, '', address);
  } else if (address !== location.search) {
    history.pushState(null, '', address);
  }
  shown.set(currentView());
}

/** Changes some parameters of the current view, as {@link linkChoosing} does. */
export function change(parameters: View, inPlace = false): void {
  navigate(linkChoosing(parameters), inPlace);
}

export function useView(): View {
  return useStore(shown);
}

/** Links between views do not reload the page. */
export function followLinks(): void {
  addEventListener('popstate', () => shown.set(currentView()));
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const address = link?.getAttribute('href');
    const plain = event.button === 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
    if (address?.startsWith('?') && plain && !event.defaultPrevented) {
      event.preventDefault();
      navigate(addressOf(Object.fromEntries(new URLSearchParams(address))), false);
    }
  });
}
