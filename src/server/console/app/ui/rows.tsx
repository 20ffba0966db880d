/**
 * A virtualized list: only the visible rows are in the DOM. It is one Tab stop; the arrow keys move, Enter opens and
 * Space selects.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

interface RowsProps {
  readonly label: string;
  readonly count: number;
  readonly rowHeight: number;
  readonly header: ComponentChildren;
  /** Changes when a different list is shown. */
  readonly identity: string;
  readonly children: (index: number) => ComponentChildren;
  readonly isChosen: (index: number) => boolean;
  readonly onChoose: (index: number, how: { readonly isRange: boolean }) => void;
  readonly onOpen: (index: number) => void;
  readonly onKey?: (key: string) => void;
  /** Called when scrolling nears the end. */
  readonly onEnd: () => void;
  /** True while more rows remain to be loaded, so `count` is not the total yet. */
  readonly isOpenEnded: boolean;
}

/** Browsers render nothing beyond about 17 million pixels, so longer lists scale the scroll offset. */
const HEIGHT_MAX = 12_000_000;
const SPARE_ROWS = 12;
/** More rows are requested this many rows before the end. */
const NEAR_ROWS = 300;

export function Rows(props: RowsProps): JSX.Element {
  const { label, count, rowHeight, header, identity, children, isChosen, onChoose, onOpen, onKey, onEnd, isOpenEnded } =
    props;
  const view = useRef<HTMLDivElement>(null);
  const id = useId();
  const [position, setPosition] = useState({ top: 0, height: 800 });
  const [current, setCurrent] = useState(0);
  const whole = count * rowHeight;
  const shown = Math.min(whole, HEIGHT_MAX);
  const scale = shown <= position.height ? 1 : (whole - position.height) / (shown - position.height);
  const offset = position.top * scale;
  const first = Math.max(0, Math.floor(offset / rowHeight) - SPARE_ROWS);
  const last = Math.min(count, Math.ceil((offset + position.height) / rowHeight) + SPARE_ROWS);

  useLayoutEffect(() => {
    const element = view.current;
    if (element === null) return undefined;
    const look = (): void => setPosition({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(look);
    observer.observe(element);
    element.addEventListener('scroll', look, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', look);
    };
  }, []);
  useEffect(() => {
    setCurrent(0);
    view.current?.scrollTo(0, 0);
  }, [identity]);
  useEffect(() => {
    if (last >= count - NEAR_ROWS) onEnd();
  }, [last, count]);

  const move = (index: number): void => {
    const next = Math.max(0, Math.min(count - 1, index));
    setCurrent(next);
    const element = view.current;
    if (element === null) return;
    const [top, bottom] = [next * rowHeight, (next + 1) * rowHeight];
    if (top < offset) element.scrollTop = top / scale;
    else if (bottom > offset + element.clientHeight - rowHeight)
      element.scrollTop = (bottom - element.clientHeight + rowHeight) / scale;
  };
  const page = Math.max(1, Math.floor(position.height / rowHeight) - 2);
  const steps: Readonly<Record<string, number>> = {
    ArrowDown: 1,
    ArrowUp: -1,
    PageDown: page,
    PageUp: -page,
    Home: -count,
    End: count,
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.altKey || event.metaKey || event.ctrlKey) return;
    const step = steps[event.key];
    if (step !== undefined) {
      if (event.shiftKey && Math.abs(step) === 1) onChoose(current, { isRange: false });
      move(current + step);
    } else if (event.key === 'Enter') onOpen(current);
    else if (event.key === ' ') onChoose(current, { isRange: event.shiftKey });
    else if (onKey !== undefined && (event.key === 'Delete' || event.key === 'Backspace')) onKey(event.key);
    else return;
    event.preventDefault();
  };
  return (
    <div
      ref={view}
      class="rows"
      role="grid"
      aria-label={label}
      aria-multiselectable="true"
      aria-rowcount={isOpenEnded ? -1 : count + 1}
      aria-activedescendant={count === 0 ? undefined : `${id}-${current}`}
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      <div class="row head" role="row" aria-rowindex={1}>
        {header}
      </div>
      <div role="rowgroup" style={{ height: `${shown}px` }}>
        {Array.from({ length: last - first }, (_, position) => first + position).map((index) => (
          <div
            key={index}
            id={`${id}-${index}`}
            class={`row${index === current ? ' current' : ''}`}
            role="row"
            aria-rowindex={index + 2}
            aria-selected={isChosen(index)}
            style={{
              transform: `translateY(${index * rowHeight - offset + position.top}px)`,
              height: `${rowHeight}px`,
            }}
            onClick={(event) => {
              setCurrent(index);
              if (event.shiftKey) onChoose(index, { isRange: true });
              else if (event.ctrlKey || event.metaKey) onChoose(index, { isRange: false });
              else onOpen(index);
            }}
          >
            {children(index)}
          </div>
        ))}
      </div>
    </div>
  );
}
