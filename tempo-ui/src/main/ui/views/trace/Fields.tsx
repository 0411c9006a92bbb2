import { fieldName } from '../../api/fields';
import { literalOf, textOf, visible, type Attribute } from '../../api/values';
import { LongText } from '../../parts/LongText';
import { Copy, CopyIcon } from '../../parts/Parts';
import { asksForRoots, filterOf, isWords, narrowed, splitExclusion, type Condition } from '../../query/conditions';
import { wholeTraces } from '../../query/combine';
import { stagesOf, written } from '../../query/stages';
import { addressOf, linkTo, useView, type View } from '../../state/url';
import { prettyPrint } from '../../trace/prettyPrint';

/** Longer values get the whole width. */
const SHORT = 32;
/** The attribute in which the distributor lists the keys that it has truncated. */
const TRUNCATED = 'tempo.truncated_attributes';

/** Attributes of one scope. Each value links to a search for it. */
export function Fields({
  attributes,
  scope,
  filter = '',
}: {
  attributes: Attribute[];
  scope: string;
  filter?: string;
}) {
  const view = useView();
  const wanted = filter.trim().toLowerCase();
  const truncated = new Set(
    attributes.flatMap(({ key, value }) => (key === TRUNCATED ? (value?.arrayValue?.values ?? []).map(textOf) : [])),
  );
  const shown = attributes
    .filter(({ key, value }) => key !== TRUNCATED && `${key} ${textOf(value)}`.toLowerCase().includes(wanted))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  if (shown.length === 0) {
    return <p class="hint">{attributes.length === 0 ? 'no fields' : 'no field matches'}</p>;
  }
  return (
    <dl class="fields">
      {shown.map(({ key, value }) => {
        const literal = literalOf(value);
        const field = fieldName(scope, key);
        return (
          <div class={textOf(value).length > SHORT ? 'long' : ''}>
            <dt>
              <FieldName name={key} />
            </dt>
            <dd class="text">
              {truncated.has(key) && (
                <p class="truncated">
                  Truncated when it was received, at <code>distributor.max_attribute_bytes</code> or, in microservices
                  mode, to fit into a Kafka record.
                </p>
              )}
              <Text text={textOf(value)} />
            </dd>
            <dd class="next">
              {literal !== undefined && (
                <>
                  <a
                    href={searchFor(view, { field, operator: '=', value: literal })}
                    title="Search for this value"
                    aria-label={`Search for ${visible(key)} with this value`}
                  >
                    +
                  </a>
                  <a
                    href={searchFor(view, { field, operator: '!=', value: literal })}
                    title="Search without this value"
                    aria-label={`Search for ${visible(key)} without this value`}
                  >
                    −
                  </a>
                </>
              )}
              <Copy text={textOf(value)} label={`Copy the value of ${visible(key)}`}>
                <CopyIcon />
              </Copy>
            </dd>
          </div>
        );
      })}
    </dl>
  );
}

/** Long names wrap between their parts. */
export function FieldName({ name }: { name: string }) {
  return (
    <>
      {visible(name)
        .split(/(?<=[._])/)
        .map((part) => (
          <>
            {part}
            <wbr />
          </>
        ))}
    </>
  );
}

function searchFor(view: View, condition: Condition): string {
  const query = view.q ?? '';
  // The span need not be the root that the query asks for, nor the one with its words.
  const isOfOthers =
    asksForRoots(query) || filterOf(splitExclusion(query).rest)?.some((one) => isWords(one) && !one.anywhere);
  const q = narrowed(isOfOthers ? written({ ...stagesOf(query), spans: wholeTraces(query) }) : query, condition);
  const next = { q, since: view.since, start: view.start, end: view.end };
  // Narrowing one's own query is a choice, while a query that a page has made stays one.
  return view.ownq ? linkTo(next) : addressOf({ ...next, owntime: view.owntime });
}

/** Only web URLs become links; everything else is text. */
export function Text({ text }: { text: string }) {
  if (/^https?:\/\/\S+$/i.test(text)) {
    return (
      <a href={text} target="_blank" rel="noreferrer noopener">
        {visible(text)}
      </a>
    );
  }
  return <LongText text={prettyPrint(text)} />;
}
