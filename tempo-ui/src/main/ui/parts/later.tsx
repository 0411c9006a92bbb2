import type { FunctionComponent, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { Problem } from './Parts';

const AHEAD_MILLIS = 1500;

/** A lazy view: its code is loaded when it is shown, or soon after the first view has rendered. */
export function later<P extends object>(
  load: () => Promise<FunctionComponent<P>>,
  meanwhile: VNode | null = null,
): FunctionComponent<P> {
  let View: FunctionComponent<P> | undefined;
  const ready = async () => {
    View ??= await load();
  };
  setTimeout(() => void ready().catch(() => {}), AHEAD_MILLIS);
  return function Later(props: P) {
    const [, setReady] = useState(false);
    const [failed, setFailed] = useState(false);
    // Other effects wait for the first paint.
    useLayoutEffect(() => {
      if (!View) {
        ready().then(
          () => setReady(true),
          () => setFailed(true),
        );
      }
    }, []);
    return View ? (
      <View {...props} />
    ) : failed ? (
      <Problem failure="This view cannot be loaded. Reload the page: there may be a newer version." />
    ) : (
      meanwhile
    );
  };
}
