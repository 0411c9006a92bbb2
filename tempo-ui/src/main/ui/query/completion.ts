import { NO_VALUES, onOtherSpan, type FieldValues } from '../api/fields';
import { fieldNames, fieldValues } from '../api/tags';
import type { Range } from '../state/range';
import { recentQueries } from '../state/recent';
import { placeAt, type Place, type Wanted } from './place';
import { isPlain, scoped } from './typed';
import { plain } from './words';

export interface Suggestion {
  text: string;
  /** The text displayed instead of it. */
  label?: string;
  /** A short description. */
  about?: string;
  /** The heading under which it is listed. */
  section?: string;
}

/** The suggestions at the cursor, and the part of the text that they replace. */
export interface Completion {
  from: number;
  to: number;
  options: Suggestion[];
}

const PARTIAL_VALUES = 'From a sample of this time range; there may be more.';
const MOST = 60;

const KNOWN: Partial<Record<Wanted, Suggestion[]>> = {
  comparison: [
    { text: '=' },
    { text: '!=' },
    { text: '=~', about: 'matches a regular expression' },
    { text: '!~', about: 'does not match it' },
    ...['>', '>=', '<', '<='].map((text) => ({ text })),
  ],
  'more conditions': [
    { text: '&&', about: 'and' },
    { text: '||', about: 'or' },
  ],
  stage: [
    { text: 'rate()', about: 'spans per second' },
    { text: 'count_over_time()', about: 'number of spans' },
    { text: 'quantile_over_time(duration, .5, .95, .99)', about: 'percentiles' },
    { text: 'avg_over_time(duration)', about: 'average' },
    { text: 'max_over_time(duration)', about: 'maximum' },
    { text: 'select(', about: 'fields to show' },
    { text: 'by(', about: 'groups' },
    { text: 'count() > ', about: 'traces with more such spans' },
    { text: 'avg(duration) > ', about: 'traces whose spans take longer' },
  ],
  'more stages': [
    { text: '| ', about: 'count, select, or compute' },
    { text: '>> {', about: 'and spans below them' },
    { text: '> {', about: 'and their children' },
    { text: '&& {', about: 'and others in the trace' },
  ],
  hint: [
    { text: 'order="duration")', about: 'longest traces first' },
    { text: 'sample=true)', about: 'count only a part' },
  ],
};

const DURATIONS = ['100ms', '500ms', '1s', '5s', '10s'];
const USUAL = ['resource.service.name', 'name', 'status', 'duration', 'kind'];
/** The server lists only the fields that Tempo has. */
const EXTENSIONS: Suggestion[] = [
  { text: 'span:selfTime', about: 'time that no child covers' },
  { text: 'trace.', about: 'an attribute of the whole trace' },
  { text: 'parent.', about: 'an attribute of the parent span' },
];

/** @param asked whether the user requested completion explicitly, rather than by typing */
export async function complete(text: string, cursor: number, asked: boolean, range: Range): Promise<Completion> {
  const place = placeAt(text, cursor);
  const { from, to, wanted } = place;
  if (wanted === 'query') {
    return { from, to, options: recentQueries().map((query) => ({ text: query })) };
  }
  const pair = isPlain(text) ? /([\w.:-]+)!?=([^\s"]*)$/.exec(text.slice(0, cursor)) : null;
  if (pair) {
    return { from: cursor - pair[2]!.length, to: cursor, options: await valuesOfKey(pair[1]!, pair[2]!, range) };
  }
  if (wanted === 'words') {
    return { from, to, options: (await Promise.all([named(place.typed, range), keys(place.typed, range)])).flat() };
  }
  if (wanted === 'more stages' && !asked) {
    return { from, to, options: [] };
  }
  const typed = place.typed.replace(/^"/, '').toLowerCase();
  const options = KNOWN[wanted] ?? (await fromServer(place, typed, range));
  const fitting = options.filter(
    (option) => option.text.toLowerCase().includes(typed) && option.text !== text.slice(from, to),
  );
  // Prefix matches come first; the rest keep their order.
  const rank = (option: Suggestion) =>
    option.text
      .toLowerCase()
      .replace(/^"|^(resource|span)\./, '')
      .startsWith(typed)
      ? 0
      : 1;
  const space = text[to] === ' ' ? '' : ' ';
  return {
    from,
    to,
    options: fitting
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, MOST)
      .map((option) => (/[({ .]$/.test(option.text) ? option : { ...option, text: option.text + space })),
  };
}

/** Services and operations with these words in their names. */
async function named(words: string, range: Range): Promise<Suggestion[]> {
  const fields = { 'resource.service.name': 'service', name: 'operation' };
  const found = await Promise.all(
    Object.entries(fields).map(async ([field, about]) =>
      suggested(await fieldValues(field, '', range, words))
        .filter(({ text }) => text.toLowerCase().includes(words.toLowerCase()))
        .slice(0, MOST / 2)
        .map(({ text, section }) => ({ text: `{ ${field} = ${text} }`, label: text.slice(1, -1), about, section })),
    ),
  );
  return found.flat();
}

/** The words with their last one completed to a `key=`. */
async function keys(words: string, range: Range): Promise<Suggestion[]> {
  const last = /\S*$/.exec(words)![0];
  return [...new Set((await fieldNames('', range)).map((name) => name.replace(/^(span|resource)\./, '')))]
    .filter((key) => /^[\w.-]+$/.test(key) && key.includes(last.toLowerCase()))
    .slice(0, MOST / 2)
    .map((key) => ({ text: `${words.slice(0, -last.length)}${key}=`, label: `${key}=`, about: 'field' }));
}

/** What may follow `key=`. */
async function valuesOfKey(key: string, typed: string, range: Range): Promise<Suggestion[]> {
  const field = scoped(key, await fieldNames('', range));
  const { values, isPartial } = field ? await fieldValues(field, '', range, typed) : NO_VALUES;
  return suggested({
    values: values
      .map((value) => (/^"[^\s"*\\]+"$/.test(value) ? plain(value) : value))
      .filter((value) => value !== typed && value.toLowerCase().includes(typed.toLowerCase()))
      .slice(0, MOST)
      .map((value) => `${value} `),
    isPartial,
  });
}

function suggested({ values, isPartial }: FieldValues): Suggestion[] {
  return values.map((text) => (isPartial ? { text, section: PARTIAL_VALUES } : { text }));
}

async function fromServer({ wanted, field, others }: Place, typed: string, range: Range): Promise<Suggestion[]> {
  const [, origin, scope] = /^(trace\.|parent\.)(span\.|resource\.)?/.exec(typed) ?? [];
  if (wanted === 'field' && origin) {
    // The other conditions are about another span than the one with the attribute.
    const attributes = (await fieldNames('', range)).filter((name) => /^(span|resource)\./.test(name));
    const either = scope ? [] : attributes.map((name) => name.slice(name.indexOf('.')));
    const names = [...either, ...attributes].map((name) => onOtherSpan(origin, name));
    return [...new Set(names)].map((text) => ({ text }));
  }
  if (wanted === 'field') {
    const names = await fieldNames(others, range);
    const usualFirst = [
      ...USUAL.filter((name) => names.includes(name)),
      ...names.filter((name) => !USUAL.includes(name)),
    ];
    return [...usualFirst.map((text) => ({ text })), ...EXTENSIONS];
  }
  if (wanted === 'value') {
    return /duration$|^span:selfTime$/i.test(field)
      ? DURATIONS.map((text) => ({ text }))
      : suggested(await fieldValues(field, others, range, typed));
  }
  return [];
}
