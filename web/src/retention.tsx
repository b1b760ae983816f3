/** A topic's retention as one setting. Brokers have two attributes for it: reserve.time in hours, and expire.after in seconds. */
import type { JSX } from "preact";
import type { Attributes, Effect, Given, Parameters, Retention, Topic } from "./api";
import { Change, type Field } from "./change";
import { bytes, durationOfField, exactDuration, fieldOfDuration } from "./format";
import { t } from "./words";

const HOUR = 3_600_000;
/** The server's number for "for ever" is above this. */
const LONGEST = Number.MAX_SAFE_INTEGER;

function length(ms: number): string {
  return ms > LONGEST ? "∞" : exactDuration(ms);
}

export function RetentionText(props: { of: Retention }): JSX.Element {
  const { retention, defaultRetention } = props.of;
  if (retention !== undefined) return <>{length(retention)}</>;
  return <span class="soft">{defaultRetention === undefined ? "–" : `${length(defaultRetention)} (${t("default")})`}</span>;
}

/** A reserve.time from before an upgrade counts only for tiered storage, until it is set again. Returns it in ms. */
function unapplied(attributes: Attributes = {}): number | undefined {
  const hours = Number(attributes["reserve.time"]);
  return hours > 0 && attributes["reserve.applied"] !== attributes["reserve.time"] ? hours * HOUR : undefined;
}

/** Apache RocketMQ's brokers and older releases do not report these. */
export const size = (n?: number): string => (n === undefined ? t("unknown") : bytes(n));
export const growth = (n?: number): string => (n ? "+" : "") + size(n);

export function RetentionFacts(props: { topic: Topic }): JSX.Element {
  const waiting = unapplied(props.topic.attributes);
  return (
    <ul class="facts">
      <li>{t("Retention")}: <strong><RetentionText of={props.topic} /></strong></li>
      {waiting !== undefined && <li class="wrap">{length(waiting)}: {t("only for tiered storage, until it is changed")}</li>}
      <li>{t("Size")}: <strong>{size(props.topic.bytes)}</strong></li>
      <li>{t("Last hour")}: <strong>{growth(props.topic.bytesLastHour)}</strong></li>
    </ul>
  );
}

/** Whole hours become reserve.time, which Apache RocketMQ knows, too. A reserve.time of 0 or -1 is no time, and stays. */
function attributesFor(text: string, now: Attributes): Attributes {
  const ms = durationOfField(text);
  if (ms === undefined && text !== "") throw new Error(`${t("Not a time such as 30d, 12h, 10m or 90s")}: ${text}`);
  if (ms !== undefined && ms % HOUR === 0) return { "reserve.time": String(ms / HOUR), "expire.after": "" };
  return { ...(Number(now["reserve.time"]) > 0 && { "reserve.time": "" }), "expire.after": ms === undefined ? "" : String(ms / 1000) };
}

export function RetentionChange(props: { topic: Topic }): JSX.Element | null {
  const { name, attributes, retention, defaultRetention } = props.topic;
  if (attributes === undefined) return null;
  const waiting = unapplied(attributes);
  const now = retention ?? waiting;
  const field: Field = {
    name: "retention",
    title: t("Retention"),
    value: now === undefined || now > LONGEST ? undefined : fieldOfDuration(now),
    example: t("Default") + (defaultRetention === undefined ? "" : `: ${length(defaultRetention)}`),
  };
  const apply: Field = { name: "applyReserveTime", title: t("This retention counts"), choices: [["false", t("only for tiered storage, until it is changed")], ["true", t("for all messages")]] };
  const prepare = (given: Parameters): Given => ({ name, applyReserveTime: given["applyReserveTime"], attributes: attributesFor(String(given["retention"] ?? "").trim(), attributes) });
  return (
    <Change<Effect>
      title={t("Change retention")}
      about={t("Such as 30d, 12h, 10m or 90s. Empty: the default")}
      call="topic/change"
      fields={waiting === undefined ? [field] : [field, apply]}
      prepare={prepare}
      preview
      done={() => t("Changed")}
    />
  );
}
