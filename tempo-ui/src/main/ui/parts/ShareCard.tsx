import { visible } from '../api/values';
import { amount, shortened } from './format';

/** A value, and its share among the selected and among the others, from 0 to 1. */
export interface ValueShares {
  text: string;
  selected: number;
  /** Undefined if there are no others. */
  others?: number;
  /** The address of a search for it. */
  link?: string;
}

interface Props {
  title: string;
  /** A few words beside the title, and lines below it. */
  mark?: string;
  notes?: string[];
  values: ValueShares[];
  /** The number of all values. With it, each of `values` is listed. */
  total?: number;
  /** Whether a side has values that were not counted: a share of 0 then only means that a value is rare. */
  hasMore?: { selected: boolean; others: boolean };
}

const SHOWN = 5;
/** Characters of a value, which wraps. */
const LONGEST = 100;

export function withoutScope(field: string): string {
  return field.replace(/^(resource|span)\./, '');
}

/** The values of one field, with a bar for each of two sides. */
export function ShareCard({ title, mark, notes = [], values, total, hasMore }: Props) {
  const shown = total === undefined ? values.slice(0, SHOWN) : values;
  const omitted = (total ?? values.length) - shown.length;
  const bar = (side: 'selected' | 'others', share: number | undefined) => (
    <td class={`bar ${side}`}>
      {share !== undefined && (
        <>
          <i style={{ width: `${100 * share}%` }} />
          <span>{share === 0 && hasMore?.[side] ? 'rare' : amount(share, 'share')}</span>
        </>
      )}
    </td>
  );
  return (
    <table>
      <caption>
        <b>{visible(title)}</b>
        {mark && <small>{mark}</small>}
        {notes.map((note) => (
          <span class="hint">{visible(note)}</span>
        ))}
      </caption>
      <thead class="unseen">
        <tr>
          <th scope="col">Value</th>
          <th scope="col">Selected</th>
          <th scope="col">Others</th>
        </tr>
      </thead>
      <tbody>
        {shown.map(({ text, selected, others, link }) => {
          const label = visible(shortened(text, LONGEST)) || <em>empty</em>;
          return (
            <tr>
              <th scope="row" title={visible(text)}>
                {link ? <a href={link}>{label}</a> : label}
              </th>
              {bar('selected', selected)}
              {bar('others', others)}
            </tr>
          );
        })}
      </tbody>
      {omitted > 0 && (
        <tfoot>
          <tr>
            <td class="hint" colSpan={3}>{`and ${hasMore ? 'at least ' : ''}${omitted.toLocaleString('en')} more`}</td>
          </tr>
        </tfoot>
      )}
    </table>
  );
}
