import { count } from '../../parts/format';
import { change, useView } from '../../state/url';

/** Shows or hides so many framework spans. */
export function FrameworkSwitch({ spans }: { spans: number }) {
  const view = useView();
  return spans === 0 ? null : (
    <label class="check" title="Show the middleware and request handlers that only wrap other work">
      <input
        type="checkbox"
        checked={Boolean(view.framework)}
        onChange={(event) => change({ framework: event.currentTarget.checked ? 'shown' : undefined }, true)}
      />{' '}
      {count(spans, 'framework span')}
    </label>
  );
}
