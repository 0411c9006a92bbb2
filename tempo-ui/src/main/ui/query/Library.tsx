import { useRef, useState } from 'preact/hooks';

import { useSharedQueries } from '../api/server';
import { visible } from '../api/values';
import { saveFile } from '../parts/file';
import { count } from '../parts/format';
import { recentQueries } from '../state/recent';
import { forgetQuery, importQueries, queriesOf, savedQueries, saveQueries } from '../state/saved';
import { useRealTenant } from '../state/signIn';

const RECENT = 8;

/** The user's saved and recent queries, which are stored in the browser, and the shared ones of the configuration. */
export function Library({ query, onRun }: { query: string; onRun(query: string): void }) {
  const menu = useRef<HTMLDetailsElement>(null);
  const [message, setMessage] = useState<{ text: string; failed?: boolean }>({ text: '' });
  /** Re-renders the lists, and shows a success or error message. */
  const changed = (text = '') => setMessage({ text });
  const failed = (reason: unknown) => setMessage({ text: (reason as Error).message, failed: true });
  useRealTenant(); // which has its own lists
  const saved = savedQueries();
  const shared = useSharedQueries();
  const named = [...saved, ...shared];
  const known = named.find((one) => one.query === query);
  const recent = recentQueries()
    .filter((one) => !named.some((other) => other.query === one))
    .slice(0, RECENT);
  const close = () => (menu.current!.open = false);
  const run = (chosen: string) => () => {
    close();
    onRun(chosen);
  };
  const save = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const name = String(new FormData(form).get('name')).trim() || query;
    try {
      if (saved.some((one) => one.name === name)) {
        throw new Error(`There is a query named ${name}. Choose another name, or delete that query first.`);
      }
      saveQueries({ name, query });
      form.reset();
      changed();
    } catch (reason) {
      failed(reason);
    }
  };
  const add = async (event: Event) => {
    const field = event.currentTarget as HTMLInputElement;
    const file = field.files?.[0];
    if (!file) {
      return;
    }
    try {
      const queries = await queriesOf(file);
      const renamed = importQueries(queries).join(', ');
      changed(
        `${count(queries.length, 'query', 'queries')} imported.${renamed && ` Renamed, to keep your own: ${renamed}.`}`,
      );
    } catch (reason) {
      failed(reason);
    }
    field.value = ''; // allows choosing the same file again
  };
  return (
    <details
      ref={menu}
      class="library"
      onToggle={() => {
        changed();
        if (menu.current!.open) {
          menu.current!.querySelector<HTMLElement>('input, li button')?.focus();
        }
      }}
      onKeyDown={(event) => {
        if (event.key === 'Escape') {
          close();
          menu.current!.querySelector('summary')!.focus();
        }
      }}
      onFocusOut={(event) => {
        // Focus is also lost while the file dialog is open, but then the element remains the active element.
        if (
          !menu.current!.contains(event.relatedTarget as Node | null) &&
          !menu.current!.contains(document.activeElement)
        ) {
          close();
        }
      }}
    >
      <summary
        aria-label={known ? `Saved as ${known.name}` : 'Saved and recent queries'}
        title="Saved and recent queries"
      >
        {known ? '★' : '☆'}
      </summary>
      <div tabIndex={-1}>
        {query && !known && (
          <form onSubmit={save}>
            <input name="name" aria-label="Name of this query" placeholder="Name of this query" maxLength={100} />
            <button class="main">Save</button>
          </form>
        )}
        {saved.length > 0 && (
          <ul aria-label="Saved">
            {saved.map((one) => (
              <li>
                <button type="button" onClick={run(one.query)}>
                  <b>{visible(one.name)}</b>
                  {one.name !== one.query && <code>{visible(one.query)}</code>}
                </button>
                <button
                  type="button"
                  class="quiet icon"
                  aria-label={`Delete ${one.name}`}
                  onClick={() => {
                    forgetQuery(one.name);
                    changed();
                  }}
                >
                  ×
                </button>
              </li>
            ))}
          </ul>
        )}
        {shared.length > 0 && (
          <>
            <h2>Shared</h2>
            <ul aria-label="Shared">
              {shared.map((one) => (
                <li>
                  <button type="button" onClick={run(one.query)}>
                    <b>{visible(one.name)}</b>
                    <code>{visible(one.query)}</code>
                  </button>
                </li>
              ))}
            </ul>
          </>
        )}
        {recent.length > 0 && (
          <>
            <h2>Recent</h2>
            <ul aria-label="Recent">
              {recent.map((one) => (
                <li>
                  <button type="button" onClick={run(one)}>
                    <code>{visible(one)}</code>
                  </button>
                </li>
              ))}
            </ul>
          </>
        )}
        {message.text && <p role={message.failed ? 'alert' : 'status'}>{visible(message.text)}</p>}
        <footer>
          <span>Your queries stay in this browser.</span>
          {saved.length > 0 && (
            <button
              type="button"
              class="quiet"
              onClick={() =>
                saveFile(new Blob([JSON.stringify(saved, null, 2)], { type: 'application/json' }), 'queries.json')
              }
            >
              Export
            </button>
          )}
          <label class="quiet">
            Import
            <input type="file" class="unseen" accept=".json,application/json" onChange={add} />
          </label>
        </footer>
      </div>
    </details>
  );
}
