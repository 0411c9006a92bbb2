import { useEffect, useState } from 'preact/hooks';

import { errorGroupsOf, type ErrorGroups } from '../../api/errors';
import { settled } from '../../api/settled';
import { AllClear } from '../../parts/AllClear';
import { about, count } from '../../parts/format';
import { Loading, Warnings } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { useTicks } from '../../state/clock';
import { rangeOf } from '../../state/range';
import { useView } from '../../state/url';
import { GroupRow } from './GroupRow';

/** The errors in the matching traces, in groups by where and how they began. */
export function Errors() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const answer = useAnswer(
    async (signal) => {
      const [query, range] = [stagesOf(view.q ?? '').spans, await settled(rangeOf(view))];
      return { query, range, ...(await errorGroupsOf(query, range, signal)) };
    },
    [view.since, view.start, view.end, again, useTicks()],
    { key: ['errors', view.q] },
  );
  const { value, failure, running } = answer;
  useEffect(() => {
    document.title = 'Errors – tempo';
  }, []);

  return (
    <>
      <QueryBar view={view} action="Show" failure={failure} onAgain={() => setAgain((n) => n + 1)} />
      {!value && running && <Loading text="Reading the errors …" />}
      <Warnings texts={value?.warnings} />
      {value && value.groups.length > 0 && (
        <>
          <div class="summary">
            <Totals errors={value} />
          </div>
          <ol class={running ? 'error-groups older' : 'error-groups'}>
            {value.groups.map((group) => (
              <GroupRow key={group.id} group={group} query={value.query} range={value.range} view={view} />
            ))}
          </ol>
        </>
      )}
      {value?.groups.length === 0 && (
        <AllClear
          title="No errors in this time"
          text="No span of the traces that match has failed, was refused or was cancelled."
          query={value.query}
          range={value.range}
          after={answer}
        />
      )}
    </>
  );
}

function Totals({ errors }: { errors: ErrorGroups }) {
  const others = {
    'refused (4xx)': errors.refusedRequests,
    cancelled: errors.cancelledRequests,
    'with errors of unknown effect': errors.undecidedRequests,
    'had only handled errors': errors.handledRequests,
    'in the background': errors.backgroundTraces,
    'without the span of their root cause': errors.incompleteRequests,
  };
  return (
    <p role="status">
      <b>{`${about(errors.estimated, count(errors.failedRequests, 'request'))} failed`}</b>
      {Object.entries(others).map(
        ([text, requests]) => requests > 0 && ` · ${about(errors.estimated, requests.toLocaleString('en'))} ${text}`,
      )}
      {` · ${count(errors.groups.length + errors.omittedGroups, 'kind')} of error`}
      {errors.omittedGroups > 0 && `, the first ${errors.groups.length} are listed`}
    </p>
  );
}
