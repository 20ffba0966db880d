/**
 * Limits a double click to one action. Its first click can open or close a dialog or change a list, and the second
 * would then press whichever control has appeared under the pointer.
 */
export function guardDoubleClicks(): void {
  let first: Element | null = null;
  const guard = (event: MouseEvent): void => {
    const control = event.target instanceof Element ? event.target.closest('button, a, label, input') : null;
    // `detail` is the browser's count of consecutive clicks.
    if (event.detail <= 1) first = control;
    else if (control !== first || control?.matches('[type=submit]') === true) {
      event.preventDefault();
      event.stopPropagation();
    }
  };
  addEventListener('click', guard, { capture: true });
}
