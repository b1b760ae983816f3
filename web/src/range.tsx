/**
 * The time that charts show. The address has it as two moments, so that a link shows others the same. A page that follows the
 * present notes that in the browser's history entry: a reload keeps it, a link does not have it.
 */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { get, type Past } from "./api";
import { period } from "./format";
import { t } from "./words";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const WEEK = 7 * DAY;
/** The last moment that a Date can have. */
const LAST = 8.64e15;

const spans: [title: string, span: number][] = [["Hour", HOUR], ["Day", DAY], ["Week", WEEK]];

export interface Range {
  from: number;
  to: number;
  live: boolean;
  /** Nobody chose it, so it grows with the history of a new cluster. */
  unasked?: boolean;
}

export type Go = (range: Range) => void;

function untilNow(span: number): Range {
  const to = Math.ceil(Date.now() / MINUTE) * MINUTE;
  return { from: to - span, to, live: true };
}

/** What reaches the present follows it. */
function ending(to: number, span: number): Range {
  return to >= Date.now() ? untilNow(span) : { from: to - span, to, live: false };
}

/** From the same time of day a week earlier until then: an hour more or less when the clocks have changed. */
export function sinceWeekBefore(at: number): number {
  const before = new Date(at);
  before.setDate(before.getDate() - 7);
  return at - before.getTime();
}

/** The shortest round time that has all that is known of the last day. A broker starts before its first value. */
function fitting({ from, step, series }: Past): number {
  const first = series[0]?.values.findIndex((value) => value !== null) ?? -1;
  const age = first < 0 ? 0 : Date.now() - (from + first * step) + 3 * MINUTE;
  return [HOUR / 4, HOUR / 2, HOUR, 3 * HOUR, 6 * HOUR, 12 * HOUR].find((span) => span >= age) ?? DAY;
}

/** The hour in which something happened. */
export function around(at: number): Range {
  return ending(Math.ceil((at + HOUR / 2) / MINUTE) * MINUTE, HOUR);
}

/** What the last page showed: the next one goes on with it. */
let latest: Range = { ...untilNow(DAY), unasked: true };

function fromAddress(): Range {
  const given = new URLSearchParams(location.hash.split("?")[1]).get("range") ?? "";
  const [from = 0, to = 0] = given.split("-").map(Number);
  const range = from > 0 && to > from && to <= LAST ? { live: false, ...(history.state as Range | null), from, to } : latest;
  return range.live ? { ...range, ...untilNow(range.to - range.from) } : range;
}

function toAddress(range: Range): string {
  const [page, query] = location.hash.split("?");
  const all = new URLSearchParams(query);
  all.set("range", `${range.from}-${range.to}`);
  return `${page || "#/overview"}?${all}`;
}

export function useRange(): [Range, Go] {
  const [range, show] = useState(fromAddress);
  useEffect(() => {
    latest = range;
    history.replaceState(range, "", toAddress(range));
    const moved = (): void => show(fromAddress());
    const timer = range.live ? window.setTimeout(moved, MINUTE) : 0;
    window.addEventListener("hashchange", moved);
    let shown = true;
    const fit = (span: number): void => {
      if (shown && span !== range.to - range.from) show((now) => (now.unasked ? { ...now, ...untilNow(span) } : now));
    };
    if (range.unasked) get<Past>("history", { series: "broker.in" }).then(fitting).then(fit, () => {}); // the charts show errors
    return () => {
      shown = false;
      window.clearTimeout(timer);
      window.removeEventListener("hashchange", moved);
    };
  }, [range]);
  const go: Go = (next) => {
    history.pushState(next, "", toAddress(next));
    show(next);
  };
  return [range, go];
}

export function Picker(props: { range: Range; go: Go; children: ComponentChildren }): JSX.Element {
  const { range: { from, to, live }, go } = props;
  const span = to - from;
  const choose = (next: number): void => go(live ? untilNow(next) : ending((from + to + next) / 2, next));
  return (
    <div class="range" role="group" aria-label={t("Time")}>
      <button data-repeats aria-label={t("Earlier")} title={t("Earlier")} onClick={() => go(ending(from, span))}>←</button>
      {spans.map(([title, next]) => <button aria-pressed={next === span} onClick={() => choose(next)}>{t(title)}</button>)}
      <button data-repeats aria-label={t("Later")} title={t("Later")} disabled={live} onClick={() => go(ending(to + span, span))}>→</button>
      {!live && <button onClick={() => go(untilNow(span))}>{t("Now")}</button>}
      <span class="soft">{period(from, to)}</span>
      {props.children}
    </div>
  );
}
