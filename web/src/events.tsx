/** What happened, as a list and as marks on the time axes of charts. */
import type { JSX } from "preact";
import type { Happening } from "./api";
import { count, moment } from "./format";
import { Advice, link } from "./parts";
import { eventTexts } from "./sentences";
import { t } from "./words";

/** Not by colour alone. */
const signs: Record<Happening["kind"], string> = { bad: "▲", note: "◆", good: "●" };
const kinds = Object.keys(signs); // the worst first

/** Marks that would cover each other are one. */
const PLACES = 60;
const TOGETHER_MS = 60_000;
const NAMES = 5;

export function ofGroup(event: Happening): boolean {
  return event.event.startsWith("group-");
}

/** What all clients of a broker notice. Refusals are not among them: most are about one topic. */
const noticed = ["started", "restarted", "stopped", "master", "disk", "disk-good", "copies", "copies-good"];

/** Whether it is about one of these topics and groups, or stopped messages on one of their brokers. */
export function concerns(event: Happening, names: string[], brokers: string[]): boolean {
  const named = event.words.some((text) => text.split(/[\s,:[\]]+/).some((word) => names.includes(word)));
  return named || (noticed.includes(event.event) && brokers.includes(event.broker));
}

/** A change by an administrator is no warning. */
function colourOf(event: Happening): string {
  return event.event === "changed" ? "plain" : event.kind;
}

const discarding = ["discarded", "lost", "expired"];

function nameOf(event: Happening): string {
  return ofGroup(event) ? event.words[0] ?? "" : event.broker;
}

/** The text with a link to the page of the group or the broker. */
function Text(props: { event: Happening }): JSX.Element {
  const { event } = props;
  const [text] = eventTexts(event);
  const name = nameOf(event);
  const words = text.split(/([\s:,()\uff08\uff09\uff0c\uff1a]+)/);
  const place = words.indexOf(name);
  if (place < 0) return <>{text}</>;
  return <>{words.slice(0, place).join("")}<a href={link(ofGroup(event) ? "group" : "broker", { name })}>{name}</a>{words.slice(place + 1).join("")}</>;
}

/** What is alike and came together is one row, such as the brokers of a machine that starts. */
function rows(events: Happening[]): Happening[][] {
  const latest = new Map<string, Happening[]>();
  const all: Happening[][] = [];
  for (const event of events) {
    const row = latest.get(event.event);
    if (row?.[0] !== undefined && row[0].at - event.at < TOGETHER_MS && event.event !== "changed") {
      row.push(event);
    } else {
      const first = [event];
      latest.set(event.event, first);
      all.push(first);
    }
  }
  return all;
}

function Others(props: { first: string; events: Happening[] }): JSX.Element {
  const { first, events } = props;
  const names = [...new Set(events.map(nameOf))].filter((name) => name !== first).sort();
  return (
    <details>
      <summary>+ {count(events.length)}{names.length > 0 && ": "}{names.slice(0, NAMES).join(", ")}{names.length > NAMES && " …"}</summary>
      {events.map((event) => <p><Text event={event} /></p>)}
    </details>
  );
}

export interface Shown {
  events: Happening[];
  /** Moves the charts there. */
  show: (at: number) => void;
}

export function Timeline(props: Shown & { point: (at?: number) => void }): JSX.Element {
  const { events, show, point } = props;
  if (events.length === 0) return <p class="soft">{t("No events in this time")}</p>;
  return (
    <ol class="timeline" tabIndex={0} aria-label={t("Events")}>
      {rows(events).map(([event, ...others]) => event && (
        <li
          data-kind={colourOf(event)} onMouseEnter={() => point(event.at)} onMouseLeave={() => point()}
          onClick={(click) => (click.target as Element).closest("a, details") === null && show(event.at)}
        >
          <button title={t("Show the charts at this time")}><span aria-hidden="true">{signs[event.kind]}</span> {moment(event.at)}</button>
          <p><Text event={event} /></p>
          {others.length > 0 && <Others first={nameOf(event)} events={others} />}
          {event.kind !== "good" && event.mend !== "" && (
            <p class="soft"><Advice text={eventTexts(event)[1]} />{discarding.includes(event.event) && <> · <a href={link("discards")}>{t("Discards")}</a></>}</p>
          )}
        </li>
      ))}
    </ol>
  );
}

export function Marks(props: Shown & { from: number; to: number }): JSX.Element {
  const { events, show, from, to } = props;
  const places = new Map<number, Happening[]>();
  for (const event of events) {
    const place = Math.floor((PLACES * (event.at - from)) / (to - from));
    if (place >= 0 && place < PLACES) places.set(place, [...(places.get(place) ?? []), event]);
  }
  return (
    <>
      {[...places.values()].map((here) => {
        const worst = [...here].sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind))[0] as Happening;
        return (
          <button
            tabIndex={-1} data-kind={colourOf(worst)} style={{ left: `${(100 * (worst.at - from)) / (to - from)}%` }} onClick={() => show(worst.at)}
            title={here.map((event) => `${moment(event.at)} ${eventTexts(event)[0]}`).join("\n")}
          >{signs[worst.kind]}</button>
        );
      })}
    </>
  );
}
