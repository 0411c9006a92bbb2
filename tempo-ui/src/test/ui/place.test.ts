import { partAt } from '../../main/ui/query/mistake';
import { placeAt } from '../../main/ui/query/place';
import { tokenize } from '../../main/ui/query/tokens';
import { equal, test } from './testing';

/** The completion expected at the position marked with "|". */
function at(marked: string) {
  const cursor = marked.indexOf('¦');
  return placeAt(marked.replace('¦', ''), cursor);
}

test('every character of a query is in one token', () => {
  for (const query of [
    '{ span."a b" = `x` } >> {}|rate()by(name)',
    '{ name = "open',
    'é ≠ 💥 1.5ms 2h30m',
    '{.a!=nil&&!(.b=~"x")}',
  ]) {
    equal(
      tokenize(query)
        .map((token) => token.text)
        .join(''),
      query,
    );
  }
});

test('completion knows what may follow', () => {
  const wanted = {
    '¦': 'query',
    'get ca¦': 'words',
    'status = ¦': 'nothing',
    '{ ¦ }': 'field',
    '{ resource.ser¦ }': 'field',
    '{ a = 1 && ¦}': 'field',
    '{ name ¦}': 'comparison',
    '{ name = ¦}': 'value',
    '{ name = "ca¦"}': 'value',
    '{ name = "cart" ¦}': 'more conditions',
    '{ } ¦': 'more stages',
    '{ } | ¦': 'stage',
    '{ } | ra¦': 'stage',
    '{ } | rate() by (¦': 'field',
    '{ } | rate() by (name, res¦)': 'field',
    '{ } | quantile_over_time(duration, .5) ¦': 'more stages',
    '{ } with (¦': 'hint',
    '{ a = 1 && // only th¦': 'nothing',
    '{ /* one¦ */ }': 'nothing',
    '{ /* one */¦ }': 'field',
  };
  for (const [text, expected] of Object.entries(wanted)) {
    equal([text, at(text).wanted], [text, expected]);
  }
});

test('the other conditions narrow a suggestion', () => {
  equal(at('{ a = 1 && name = "¦" && b = 2 }').others, '{ a = 1 && b = 2 }');
  equal(at('{ a = 1 && ¦').others, '{ a = 1 }');
  equal(at('{ x = 9 } >> { a = 1 && ¦ }').others, '{ a = 1 }');
  equal(at('{ a = 1 || ¦ }').others, '');
  equal(at('{ name = "ca¦" }'), { from: 9, to: 13, typed: '"ca', field: 'name', others: '', wanted: 'value' });
});

test('a mistake is found in lines and beside wide characters', () => {
  const text = '{ name = "💥" &&\n  b == 1 }';
  const { from, to } = partAt(text, { line: 2, column: 6, length: 1 });
  equal([text.slice(from, to), text[from - 1]], ['=', '=']);
  equal(partAt('{ name = "💥" x', { line: 1, column: 14, length: 1 }), { from: 14, to: 15 });
  equal(partAt('{ a =  ', { line: 1, column: 8, length: 0 }), { from: 4, to: 7 });
});
