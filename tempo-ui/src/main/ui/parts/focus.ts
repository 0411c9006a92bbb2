/** Moves the focus to the first result or to the spans; false if the view has neither. */
export function focusContent(): boolean {
  const first = document.querySelector<HTMLElement>(
    '.found a, .error-groups button, .findings a, .waterfall, .all-incidents a, .groups tbody a, .calls a',
  );
  first?.focus();
  return first !== null;
}
