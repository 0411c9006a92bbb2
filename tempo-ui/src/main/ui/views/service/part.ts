import type { Range } from '../../state/range';
import type { View } from '../../state/url';

/** What a part of a service's page gets. */
export interface PartProps {
  service: string;
  /** Selects the spans of the service that match the view's query. */
  spans: string;
  range: Range;
  view: View;
}
