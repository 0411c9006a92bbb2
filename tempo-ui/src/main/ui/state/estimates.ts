// On a busy server, pages estimate some figures to stay fast. The parameter `exact` of the view turns that off.

import { Store, useStore } from './store';
import { currentView } from './url';

/** The page, query and time range for which a figure was last estimated. */
const estimated = new Store<string | undefined>(undefined);

function shownData(): string {
  const { p, q, since, start, end, tenant, service, exact } = currentView();
  return JSON.stringify([p, q, since, start, end, tenant, service, exact]);
}

/** Whether the user has asked this view to count exactly. */
export function countsExactly(): boolean {
  return Boolean(currentView().exact);
}

/** Returns a function which reports that a request of the view that is shown now has led to an estimate. */
export function estimateReporter(): () => void {
  const asked = shownData();
  return () => asked === shownData() && estimated.set(asked);
}

/** Whether the view has estimates that it could count exactly. */
export function useHasEstimates(): boolean {
  return useStore(estimated) === shownData();
}
