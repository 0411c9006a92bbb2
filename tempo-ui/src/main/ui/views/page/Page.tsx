import { useEffect, useRef, useState } from 'preact/hooks';

import { focusContent } from '../../parts/focus';
import { later } from '../../parts/later';
import { Loading } from '../../parts/Parts';
import { chosenIn } from '../../state/chosen';
import { refusedUntil } from '../../state/refused';
import { currentSettings, prefer, useSettings, type Settings } from '../../state/settings';
import { useStore } from '../../state/store';
import { addressOf, useView, type View } from '../../state/url';
import { Search } from '../search/Search';
import { Account, OtherTenantNote } from './Account';
import { HeaderMenu } from './HeaderMenu';
import { ConnectionBanner, OutageBanner } from './OutageBanner';
import { useTraceQl } from './plainQuery';
import { RefusalNote } from './RefusalNote';
import { TenantForm } from './TenantForm';

const TraceView = later(
  () => import('../trace/TraceView').then((view) => view.TraceView),
  <Loading text="Reading the trace …" />,
);
const Help = later(() => import('./Help').then((view) => view.Help));
const VIEWS: Record<string, ReturnType<typeof later>> = {
  incidents: later(() => import('../incidents/Incidents').then((view) => view.Incidents)),
  errors: later(() => import('../errors/Errors').then((view) => view.Errors)),
  changes: later(() => import('../changes/WhatChanged').then((view) => view.WhatChanged)),
  explore: later(() => import('../explore/Explore').then((view) => view.Explore)),
  service: later(() => import('../service/ServicePage').then((view) => view.ServicePage)),
  map: later(() => import('../map/ServiceMap').then((view) => view.ServiceMap)),
  compare: later(() => import('../compare/Compare').then((view) => view.Compare)),
  pins: later(() => import('../pins/PinList').then((view) => view.PinList)),
  status: later(() => import('../status/Status').then((view) => view.Status)),
};

const THEMES: Record<Settings['theme'], [Settings['theme'], string]> = {
  system: ['light', 'as the system'],
  light: ['dark', 'light'],
  dark: ['system', 'dark'],
};

export function Page() {
  const view = useView();
  const settings = useSettings();
  const refused = useStore(refusedUntil);
  const help = useRef<HTMLDialogElement>(null);
  const [wasHelpOpened, setHelpOpened] = useState(false);
  const openHelp = () => {
    setHelpOpened(true);
    help.current?.showModal();
  };
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const typing = event.target instanceof Element && event.target.closest('input, textarea, select, dialog');
      if (typing || event.ctrlKey || event.metaKey || event.altKey) {
        return;
      }
      const letters = currentSettings().letters === 'on';
      if (event.key === 'ArrowDown' && event.target === document.body && focusContent()) {
        event.preventDefault();
      } else if (event.key === '/' && letters) {
        event.preventDefault();
        const field = document.querySelector<HTMLElement>('#query, #find');
        (field?.shadowRoot?.querySelector<HTMLElement>('.cm-content') ?? field)?.focus();
      } else if (event.key === '?' && letters) {
        openHelp();
      }
    };
    addEventListener('keydown', pressed);
    return () => removeEventListener('keydown', pressed);
  }, []);
  const [nextTheme, theme] = THEMES[settings.theme];
  const page = pageOf(view);
  const tab = page === 'service' ? 'explore' : page;
  const Shown = VIEWS[page] ?? Search;
  const isTraceQl = useTraceQl(view);
  return (
    <>
      <header class="top">
        <button
          type="button"
          class="main skip"
          onClick={() => focusContent() || document.querySelector('main')!.focus()}
        >
          Skip to the results
        </button>
        <a class="brand" href={addressOf({})} aria-label="tempo, newest traces">
          <img src="icon.svg" alt="" width="22" height="22" /> tempo
        </a>
        <nav aria-label="Views">
          {LINKS.map(([name, text]) => (
            <a
              key={name}
              href={addressOf({ ...chosenIn(view), p: name !== 'search' ? name : undefined })}
              aria-current={tab === name ? 'page' : undefined}
            >
              {text}
            </a>
          ))}
        </nav>

        <Account />
        {SIDE_LINKS.map(([name, text]) => (
          <a
            class={`quiet to-${name}`}
            href={addressOf({ ...chosenIn(view), p: name })}
            aria-current={page === name ? 'page' : undefined}
          >
            {text}
          </a>
        ))}
        <HeaderMenu />
        <button
          type="button"
          class="quiet icon"
          aria-label={`Colours: ${theme}`}
          title={`Colours: ${theme}`}
          onClick={() => prefer({ theme: nextTheme })}
        >
          {settings.theme === 'light' ? '☀' : settings.theme === 'dark' ? '☾' : '◐'}
        </button>
        <button type="button" class="quiet icon" aria-label="Help" title="Help" onClick={openHelp}>
          ?
        </button>
      </header>
      <ConnectionBanner />
      <OtherTenantNote />
      {page !== 'status' && <OutageBanner />}
      {refused && <RefusalNote until={refused} anyTime={page === 'status'} />}
      <main class={page === 'incidents' || page === 'service' ? `${page}-view` : page} tabIndex={-1}>
        {/* A hidden heading for the views that have no visible one. */}
        {LINKS.map(([name, text]) => name === tab && <h1 class="unseen">{text}</h1>)}
        <TenantForm />
        {/* No part keeps the results of another tenant. */}
        {page === 'trace' ? (
          <TraceView key={`${view.tenant} ${view.id}`} />
        ) : (
          isTraceQl && <Shown key={`${view.tenant} ${view.exact}`} />
        )}
      </main>
      <dialog ref={help} aria-labelledby="help-title">
        <h2 id="help-title">Help</h2>
        {wasHelpOpened && <Help />}
        <form method="dialog">
          <button class="main">Close</button>
        </form>
      </dialog>
    </>
  );
}

function pageOf(view: View): string {
  const { p, tab, incident, opened, group } = view;
  // Saved links may name the comparison as a tab of `explore`, or an incident or error that was open on Search.
  // An unknown page, such as the former `live`, is Search.
  const wanted =
    p === 'explore' && tab === 'explain' ? 'changes' : (p ?? (incident || opened ? 'incidents' : group && 'errors'));
  return wanted && (wanted === 'trace' || VIEWS[wanted]) ? wanted : 'search';
}

const SIDE_LINKS = [
  ['pins', 'Pins'],
  ['status', 'Status'],
] as const;

const LINKS = [
  ['search', 'Search'],
  ['explore', 'Services'],
  ['incidents', 'Incidents'],
  ['errors', 'Errors'],
  ['changes', 'Changes'],
  ['map', 'Map'],
] as const;
