import { forgetQuery, importQueries, queriesIn, savedQueries, saveQueries } from '../../main/ui/state/saved';
import { equal, test } from './testing';

const ERRORS = { name: 'errors', query: '{ status = error }' };

test('saved queries can be taken along', () => {
  saveQueries({ name: 'slow', query: '{ duration > 1s }' }, { name: 'errors', query: '{ }' });
  saveQueries(...queriesIn(JSON.stringify([ERRORS]), 'queries.json'));
  equal(savedQueries(), [ERRORS, { name: 'slow', query: '{ duration > 1s }' }]);
  ['slow', 'errors'].forEach(forgetQuery);
  equal(savedQueries(), []);
});

test('an import keeps a query of the same name, and adds nothing twice', () => {
  const theirs = { name: 'errors', query: '{ }' };
  saveQueries(ERRORS);
  equal(importQueries([theirs, ERRORS]), ['errors (2)']);
  importQueries([theirs]);
  equal(savedQueries(), [ERRORS, { ...theirs, name: 'errors (2)' }]);
  ['errors', 'errors (2)'].forEach(forgetQuery);
});

test('a file without queries is refused', () => {
  for (const wrong of ['', '{}', '[1]', '[{"name":""}]']) {
    let message = '';
    try {
      queriesIn(wrong, 'a.json');
    } catch (refusal) {
      message = (refusal as Error).message;
    }
    equal(
      [wrong, /^a.json has no saved queries: (expected a list of objects|it is not JSON)/.test(message)],
      [wrong, true],
    );
  }
});
