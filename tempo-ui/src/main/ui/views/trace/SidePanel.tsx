import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { visible } from '../../api/values';
import { currentSettings, prefer } from '../../state/settings';

const NARROWEST = 320;
const STEP = 40;

/**
 * The details of a row, beside the rows, or above them on narrow screens. Its edge can be dragged, or moved with the
 * arrow keys.
 */
export function SidePanel({
  label,
  title,
  children,
  onClose,
}: {
  label: string;
  title: string;
  children: ComponentChildren;
  onClose(): void;
}) {
  const panel = useRef<HTMLElement>(null);
  const [wanted, setWanted] = useState(currentSettings().panel || innerWidth * 0.36);
  const widest = Math.max(NARROWEST, innerWidth - NARROWEST);
  const limited = (pixels: number) => Math.round(Math.min(widest, Math.max(NARROWEST, pixels)));
  const width = limited(wanted);
  useEffect(() => {
    const rows = document.querySelector<HTMLElement>('.waterfall');
    if (getComputedStyle(panel.current!).position === 'fixed') {
      panel.current!.focus();
    }
    // If the panel had the keyboard focus, it returns to the rows.
    return () => void (panel.current?.contains(document.activeElement) && rows?.focus());
  }, []);
  return (
    <>
      <div
        class="edge"
        role="separator"
        tabIndex={0}
        aria-label="Width of the details"
        aria-orientation="vertical"
        aria-valuemin={NARROWEST}
        aria-valuemax={widest}
        aria-valuenow={width}
        onPointerDown={(event) => {
          event.preventDefault();
          event.currentTarget.setPointerCapture(event.pointerId);
        }}
        onPointerMove={(event) =>
          event.currentTarget.hasPointerCapture(event.pointerId) && setWanted(innerWidth - event.clientX)
        }
        onPointerUp={() => prefer({ panel: width })}
        onKeyDown={(event) => {
          const step = { ArrowLeft: STEP, ArrowRight: -STEP }[event.key];
          if (step) {
            setWanted(limited(width + step));
            prefer({ panel: limited(width + step) });
          }
        }}
      />
      <aside ref={panel} class="details" aria-label={label} tabIndex={-1} style={{ '--width': `${width}px` }}>
        <header>
          <h2>{visible(title)}</h2>
          <button type="button" class="quiet icon" aria-label="Close the details" onClick={onClose}>
            ×
          </button>
        </header>
        {children}
      </aside>
    </>
  );
}
