// On a busy server, pages estimate some figures to stay fast. The parameter `exact` of the view turns that off.

import { currentView } from './url';

/** Whether the user has asked this view to count exactly. */
export function countsExactly(): boolean {
  return Boolean(currentView().exact);
}
