import { count } from '../../parts/format';
import { queryOf } from '../../query/conditions';
import { durationConditions, zoomed, type Selection } from '../../query/selection';
import { linkTo, type View } from '../../state/url';

/** Where a selection was made. */
export interface Chosen {
  view: View;
  /** The field on the vertical axis. */
  field: string;
}

interface Props extends Chosen {
  selection: Selection;
  spans: number;
  failed: number;
  noun: string;
}

/** A summary of the selected part of a chart, and follow-up actions. */
export function SelectionMenu({ view, field, selection, spans, failed, noun }: Props) {
  const times = {
    since: undefined,
    start: String(Math.floor(selection.from / 1000)),
    end: String(Math.ceil(selection.to / 1000)),
  };
  const filter = queryOf(durationConditions(field, selection)) || '{ }';
  const { tenant, since, start, end } = view;
  return (
    <>
      <span>
        <b>{count(spans, noun)}</b>
        {failed > 0 && <span class="wrongs">{`, ${failed.toLocaleString('en')} failed`}</span>}
      </span>
      {spans > 0 && (
        <>
          <a
            href={linkTo({ ...view, ...times, q: zoomed(view.q ?? '', field, selection), limit: undefined })}
            title="Search only these"
          >
            Zoom
          </a>
          <a
            href={linkTo({
              tenant,
              since,
              start,
              end,
              p: 'explore',
              tab: 'explain',
              q: view.q,
              sel: filter,
              selstart: times.start,
              selend: times.end,
            })}
            title="How do they differ from the others?"
          >
            Explain
          </a>
        </>
      )}
    </>
  );
}
