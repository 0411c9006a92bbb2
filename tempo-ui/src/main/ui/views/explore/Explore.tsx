import { useEffect, useState } from 'preact/hooks';

import { useMeasurable } from '../../api/server';
import { Loading, OnlyTheLast } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { RangeAnswer } from '../../state/answer';
import { useView } from '../../state/url';
import { Measures } from './Measures';

/** The tab Services: an overview of a query's spans. */
export function Explore() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const measurable = useMeasurable(view, again);
  const { range, only } = measurable.value ?? {};
  useEffect(() => {
    document.title = `Services ${view.q ?? ''} – tempo`;
  }, [view.q]);
  return (
    <>
      <QueryBar view={view} action="Show" onAgain={() => setAgain((n) => n + 1)} />

      <OnlyTheLast length={only} />
      <RangeAnswer.Provider value={measurable}>
        {range ? <Measures view={view} range={range} /> : measurable.running && <Loading text="Counting …" />}
      </RangeAnswer.Provider>
    </>
  );
}
