/** Charts as SVG. Texts stand beside the drawing, which is stretched to the width there is. */
import type { JSX } from "preact";
import type { Unit } from "./api";
import { clock, measure, moment, scale } from "./format";
import { t } from "./words";

const WIDTH = 1000;
const HEIGHT = 100;
const MINUTE = 60_000;

export interface Point {
  at: number;
  value: number;
}

/** A small chart for a tile or a row. */
export function Line(props: { points: Point[] }): JSX.Element {
  const { points } = props;
  const first = points[0]?.at ?? 0;
  const span = Math.max(1, (points[points.length - 1]?.at ?? 0) - first);
  const most = Math.max(1, ...points.map((p) => p.value));
  const line = points.map((p) => `${((100 * (p.at - first)) / span).toFixed(1)},${(30 - (28 * p.value) / most).toFixed(1)}`).join(" ");
  return (
    <svg class="line" viewBox="0 0 100 32" preserveAspectRatio="none" aria-hidden="true">
      <polyline points={line} fill="none" stroke="currentColor" stroke-width="1.5" vector-effect="non-scaling-stroke" />
    </svg>
  );
}

/** Values from a moment on, one for each step. null: nobody knows. */
export interface Course {
  from: number;
  step: number;
  values: (number | null)[];
}

/** Places of moments and values in the drawing. */
interface Frame {
  from: number;
  to: number;
  top: number;
}

function x(frame: Frame, at: number): number {
  return (at - frame.from) / (frame.to - frame.from);
}

/** A path for each stretch without a gap. Only a single value is drawn out to its step: at the end of a line that would look as if it levelled off. */
function stretches(frame: Frame, { from, step, values }: Course): string[] {
  const all: string[] = [];
  const place = (i: number, value: number): string => ` ${(WIDTH * x(frame, from + i * step)).toFixed(1)},${(HEIGHT * (1 - value / frame.top)).toFixed(1)}`;
  values.forEach((value, i) => {
    if (value === null) return;
    const begins = (values[i - 1] ?? null) === null;
    const ends = (values[i + 1] ?? null) === null;
    if (begins) all.push("M");
    all[all.length - 1] += begins && ends ? place(i, value) + place(i + 1, value) : place(i + 0.5, value);
  });
  return all;
}

/** A round number that is not below any value, with a half that is as good to read. */
function top(values: (number | null)[], unit: Unit): number {
  if (unit === "permille") return 1000;
  const most = Math.max(1, ...values.map((v) => v ?? 0));
  const power = 10 ** Math.floor(Math.log10(most));
  return power * ([1, 1.2, 1.6, 2, 3, 4, 6, 8].find((n) => n * power >= most) ?? 10);
}

function Drawing(props: { frame: Frame; course: Course; before: Course; at?: number }): JSX.Element {
  const { frame, course, before, at } = props;
  const lines = stretches(frame, course);
  const left = at === undefined ? 0 : WIDTH * x(frame, at);
  return (
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
      <path class="grid" d={`M0,0H${WIDTH}M0,${HEIGHT / 2}H${WIDTH}M0,${HEIGHT}H${WIDTH}`} />
      {stretches(frame, before).map((line) => <path class="before" d={line} />)}
      {lines.map((line) => <path class="area" d={`${line}V${HEIGHT}H${parseFloat(line.slice(1))}Z`} />)}
      {lines.map((line) => <path d={line} />)}
      {at !== undefined && <path class="at" d={`M${left},0V${HEIGHT}`} />}
    </svg>
  );
}

const tickSteps = [1, 5, 15, 30, 60, 180, 360, 720, 1440].map((minutes) => minutes * MINUTE);

/** Some round moments of the local time, also before a clock change, none so near the edge that its text would be cut. */
function ticks(frame: Frame): number[] {
  const span = frame.to - frame.from;
  const step = tickSteps.find((one) => span / one < 7.5) ?? Math.ceil(span / 7 / (1440 * MINUTE)) * 1440 * MINUTE;
  const zone = (at: number): number => new Date(at).getTimezoneOffset() * MINUTE;
  const first = Math.ceil((frame.from - zone(frame.from)) / step) * step + zone(frame.from);
  const all = Array.from({ length: 9 }, (_, i) => first + i * step).map((at) => at + zone(at) - zone(frame.from));
  return [...new Set(all)].filter((at) => x(frame, at) > 0.05 && x(frame, at) < 0.95);
}

const keys: Record<string, number> = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -10, PageUp: 10, Home: -Infinity, End: Infinity };

export interface ChartOf {
  title: string;
  unit: Unit;
  course: Course;
  /** The same a week earlier, moved to this week. */
  before: Course;
  /** The present value, if the page shows it elsewhere, too. The history is up to a minute older. */
  now?: number;
  /** The moment under the pointer, in any of the charts. */
  at?: number;
  point: (at?: number) => void;
  marks: JSX.Element;
}

function valueAt({ from, step, values }: Course, at: number | undefined): number | undefined {
  return at === undefined ? undefined : values[Math.floor((at - from) / step)] ?? undefined;
}

/** The values at the chosen moment, else the newest and the highest. */
function Caption(props: ChartOf): JSX.Element {
  const { unit, course, before, at } = props;
  const known = [...course.values, props.now ?? null].filter((v) => v !== null);
  const earlier = valueAt(before, at);
  return (
    <figcaption>
      {props.title} <strong>{measure(at === undefined ? known[known.length - 1] : valueAt(course, at), unit)}</strong>
      <small>
        {at !== undefined ? moment(at) : known.length > 0 && `${t("peak")} ${measure(Math.max(...known), unit)}`}
        {earlier !== undefined && ` · ${t("a week earlier")} ${measure(earlier, unit)}`}
      </small>
    </figcaption>
  );
}

export function Chart(props: ChartOf): JSX.Element {
  const { title, unit, course, before, point } = props;
  const { from, step, values } = course;
  const frame = { from, to: from + step * values.length, top: top([...values, ...before.values], unit) };
  const at = props.at !== undefined && props.at >= from && props.at < frame.to ? props.at : undefined;
  const chosen = Math.floor(((at ?? frame.to - step) - from) / step);
  const choose = (i: number): void => point(from + step * Math.min(values.length - 1, Math.max(0, i)));
  const pointed = (event: PointerEvent): void => {
    const box = (event.currentTarget as HTMLElement).getBoundingClientRect();
    choose(Math.floor((values.length * (event.clientX - box.left)) / box.width));
  };
  const pressed = (event: KeyboardEvent): void => {
    const by = keys[event.key];
    if (by === undefined) return;
    event.preventDefault();
    choose(chosen + by);
  };
  return (
    <figure class="chart">
      <Caption {...props} at={at} />
      <div class="scale" aria-hidden="true"><span>{scale(frame.top, unit)}</span><span>{frame.top % 2 === 0 && scale(frame.top / 2, unit)}</span><span>0</span></div>
      <div
        class="plot" role="slider" tabIndex={0} aria-label={title} aria-valuemin={0} aria-valuemax={values.length - 1} aria-valuenow={chosen}
        aria-valuetext={`${moment(from + chosen * step)}: ${measure(values[chosen] ?? undefined, unit)}`}
        onPointerMove={pointed} onPointerDown={pointed} onPointerLeave={() => point()} onKeyDown={pressed} onBlur={() => point()}
      >
        <Drawing frame={frame} course={course} before={before} at={at} />
      </div>
      <div class="marks" aria-hidden="true">{props.marks}</div>
      <div class="ticks" aria-hidden="true">{ticks(frame).map((tick) => <span style={{ left: `${100 * x(frame, tick)}%` }}>{clock(tick)}</span>)}</div>
    </figure>
  );
}
