import { prefer } from '../../state/settings';
import { show, type View } from '../../state/url';

/** The switch is drawn anew with the other list, and takes the focus along. */
let wasUsed = false;

function keepFocus(element: HTMLElement | null): void {
  if (element && wasUsed) {
    wasUsed = false;
    element.focus();
  }
}

/** Switches between the traces of a time range and those that arrive. */
export function LiveSwitch({ view, isLive = false }: { view: View; isLive?: boolean }) {
  const turn = () => {
    wasUsed = true;
    prefer({ live: !isLive });
    show({ ...view, p: isLive ? undefined : 'live' });
  };
  return (
    <button ref={keepFocus} type="button" class="live-switch" role="switch" aria-checked={isLive} onClick={turn}>
      Live
    </button>
  );
}
