import { changesOf } from '../../api/changes';
import { visible } from '../../api/values';
import { about, count } from '../../parts/format';
import { selectionParameters, zoomed, type Axis, type Selection } from '../../query/selection';
import { sidesOf } from '../../query/sides';
import { useAnswer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { linkChoosing, linkTo, type View } from '../../state/url';

interface Props {
  view: View;
  axis: Axis;
  selection: Selection;
  spans: number;
  failed: number;
  noun: string;
  isEstimate?: boolean;
}

/** A summary of the selected part of a chart, and follow-up actions. */
export function SelectionMenu({ view, axis, selection, spans, failed, noun, isEstimate }: Props) {
  const { q, since, start, end } = view;
  const compared: View = { p: 'changes', q, since, start, end, ...selectionParameters(axis, selection) };
  const narrower = zoomed(q ?? '', axis, selection);
  const zoom = {
    since: undefined,
    start: compared.selstart,
    end: compared.selend,
    ...(narrower !== (q ?? '') && { q: narrower }),
    limit: undefined,
  };
  return (
    <>
      <span>
        <b>{about(isEstimate, count(spans, noun))}</b>
        {failed > 0 && <span class="wrongs">{`, ${failed.toLocaleString('en')} failed`}</span>}
      </span>
      {spans > 0 && (
        <>
          <a href={linkTo(compared)} title="How do they differ from the rest?">
            What changed
          </a>
          <a href={linkChoosing(zoom)} title="Search only these">
            Zoom
          </a>
          <FirstFinding key={linkTo(compared)} compared={compared} />
        </>
      )}
    </>
  );
}

/** The selection must rest for this long before the server is asked. */
const PAUSE_MILLIS = 400;

/** The most important difference; nothing if there is none, or the server does not say. */
function FirstFinding({ compared }: { compared: View }) {
  const { value } = useAnswer(async (signal) => {
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MILLIS));
    return changesOf(sidesOf(compared, rangeOf(compared))!, signal);
  }, []);
  const first = value?.findings[0];
  return first ? <p class="first">{visible(first.text)}</p> : null;
}
