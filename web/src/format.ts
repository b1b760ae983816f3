import type { Unit } from "./api";
import { currentLanguage, t } from "./words";

export function count(n: number | undefined): string {
  return n === undefined ? "–" : n.toLocaleString(currentLanguage());
}

export function rate(n: number | undefined): string {
  return n === undefined ? "–" : n.toLocaleString(currentLanguage(), { maximumFractionDigits: n < 10 ? 1 : 0 });
}

export function percent(part: number | undefined): string {
  return part === undefined ? "–" : `${Math.round(part * 100)} %`;
}

export function number(n: number): string {
  return n.toLocaleString(currentLanguage(), { maximumFractionDigits: 1 });
}

/** Of 100. Queues seldom make whole ones. */
export function share(part: number): string {
  return `${number(part)} %`;
}

const units: Record<Unit, (n: number) => string> = {
  perMinute: (n) => `${count(n)} ${t("per minute")}`,
  perSecond: (n) => `${rate(n)} ${t("per second")}`,
  us: (n) => (n < 1000 ? `${n} µs` : n < 1_000_000 ? `${number(n / 1000)} ms` : `${number(n / 1_000_000)} s`),
  permille: (n) => share(n / 10),
  count,
};

export function measure(n: number | undefined, unit: Unit): string {
  return n === undefined ? "–" : units[unit](n);
}

/** For an axis. */
export function scale(n: number, unit: Unit): string {
  return unit === "perMinute" || unit === "perSecond" || unit === "count" ? n.toLocaleString(currentLanguage(), { notation: "compact" }) : measure(n, unit);
}

/** As the tools print it. */
export function time(ms: number | undefined): string {
  return ms === undefined || ms <= 0 ? "–" : fieldOfTime(String(ms)).replace("T", " ");
}

function short(parts: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat(currentLanguage(), { hourCycle: "h23", ...parts });
}

const minutes: Intl.DateTimeFormatOptions = { month: "short", day: "numeric", hour: "2-digit", minute: "2-digit" };

/** To the minute, for what is not long ago. */
export function moment(ms: number): string {
  return short(minutes).format(ms);
}

export function period(from: number, to: number): string {
  return short(minutes).formatRange(from, to);
}

/** For an axis: midnight is the name of the day that begins. */
export function clock(ms: number): string {
  const at = new Date(ms);
  return short(at.getHours() + at.getMinutes() === 0 ? { weekday: "short" } : { hour: "2-digit", minute: "2-digit" }).format(at);
}

export function bytes(n: number | undefined): string {
  if (n === undefined) return "–";
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const unit = Math.min(units.length - 1, n < 1 ? 0 : Math.floor(Math.log2(n) / 10));
  return `${(n / 1024 ** unit).toLocaleString(currentLanguage(), { maximumFractionDigits: 1 })} ${units[unit]}`;
}

const spans: [number, string][] = [[86_400_000, "day"], [3_600_000, "hour"], [60_000, "minute"], [1000, "second"]];

function inUnit(ms: number, fits: (length: number) => boolean): string {
  const [length, unit] = spans.find(([span]) => fits(span)) ?? [1000, "second"];
  return new Intl.NumberFormat(currentLanguage(), { style: "unit", unit, unitDisplay: "long" }).format(Math.floor(Math.max(0, ms) / length));
}

/** In the largest unit only: "3 hours". */
export function duration(ms: number): string {
  return inUnit(ms, (length) => ms >= length);
}

/** For a setting, so without rounding: "36 hours". */
export function exactDuration(ms: number): string {
  return inUnit(ms, (length) => ms % length === 0);
}

/** As users type it: "36h". The next function converts it back to ms. */
export function fieldOfDuration(ms: number): string {
  const [length, unit] = spans.find(([span]) => ms % span === 0) ?? [1000, "second"];
  return `${ms / length}${unit.charAt(0)}`;
}

export function durationOfField(text: string): number | undefined {
  const [, n, letter] = /^(\d{1,9}) ?([dhms])$/.exec(text.trim()) ?? [];
  const length = spans.find(([, unit]) => unit.charAt(0) === letter)?.[0];
  return length === undefined || Number(n) === 0 ? undefined : Number(n) * length;
}

/** consume.rate is per second unless it has a unit. */
export function rateLimit(text: string): string {
  return /^\d+$/.test(text) ? `${text}/s` : text;
}

export function since(ms: number | undefined): string {
  return ms === undefined || ms <= 0 ? "–" : duration(Date.now() - ms);
}

/** Permission of a topic: 2 write, 4 read. */
export const permissions: Record<string, string> = { "6": "read and write", "4": "read only", "2": "write only", "0": "none" };

export function permission(perm: number | string): string {
  return t(permissions[String(Number(perm) & 6)] ?? "none");
}

/** The value of a datetime field, in local time. The next function converts it back to ms. */
export function fieldOfTime(ms: string): string {
  if (ms === "") return "";
  const at = new Date(Number(ms));
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

export function timeOfField(text: string): number | undefined {
  const ms = text === "" ? NaN : new Date(text).getTime();
  return Number.isNaN(ms) ? undefined : ms;
}
