/** New messages, live. */
import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { get, Missing, type Message, type Tail } from "../api";
import { count } from "../format";
import { One, placeOf } from "../message";
import { Errors, link, TopicInput, type Place } from "../parts";
import { t } from "../words";

const EVERY_MS = 1000;
const KEPT = 200;

interface State {
  items: Message[];
  seen: number;
  skipped: number;
  unsearched: number;
  /** The topic does not exist yet. */
  missing?: boolean;
  errors: string[];
  forbidden?: boolean;
}

const nothing: State = { items: [], seen: 0, skipped: 0, unsearched: 0, errors: [] };

/** A topic that gets more queues is read by time once, which can repeat messages. */
function add(state: State, more: Tail): State {
  const known = new Set(state.items.map(placeOf));
  const items = more.items.filter((m) => !known.has(placeOf(m))).sort((a, b) => b.stored - a.stored || b.offset - a.offset);
  return {
    items: [...items, ...state.items].slice(0, KEPT),
    seen: state.seen + items.length,
    skipped: state.skipped + more.skipped,
    unsearched: state.unsearched + more.unsearched,
    errors: more.errors,
    forbidden: more.forbidden,
  };
}

function useTail(given: URLSearchParams, running: boolean): State {
  const [state, setState] = useState(nothing);
  const wanted = given.toString();
  const read = useMemo(() => ({ at: "", asked: performance.now() }), [wanted]); // how far it has come, also during a pause
  useEffect(() => setState(nothing), [wanted]);
  useEffect(() => {
    if (!running || !given.get("topic")) return undefined;
    let ended = false;
    let timer = 0;
    const ask = async (): Promise<void> => {
      const asked = performance.now();
      try {
        const more = await get<Tail>("tail", { ...Object.fromEntries(given), at: read.at, age: Math.ceil(asked - read.asked) });
        if (ended) return;
        Object.assign(read, { at: more.at, asked });
        setState((last) => add(last, more));
      } catch (error) {
        const missing = error instanceof Missing;
        if (ended) return;
        if (missing) read.at = "";
        setState((last) => ({ ...last, errors: missing ? [] : [(error as Error).message], forbidden: false, missing }));
      }
      timer = window.setTimeout(ask, EVERY_MS);
    };
    void ask();
    return () => {
      ended = true;
      window.clearTimeout(timer);
    };
  }, [wanted, running]);
  return state;
}

export function TailPage(props: { place: Place }): JSX.Element {
  const { given } = props.place;
  const [running, setRunning] = useState(!matchMedia("(prefers-reduced-motion: reduce)").matches);
  const state = useTail(given, running);
  const { items, seen, skipped, unsearched } = state;
  const fields: [string, string][] = [["tag", "Tag"], ["key", "Key"], ["text", "Text in the body"], ["field", "JSON field"]];
  return (
    <>
      <h1>{t("Live messages")}</h1>
      <form
        role="search"
        key={given.toString()}
        onSubmit={(event) => {
          event.preventDefault();
          const form = new FormData(event.currentTarget as HTMLFormElement);
          location.hash = link(props.place.page, Object.fromEntries(["topic", ...fields.map(([name]) => name)].map((name) => [name, String(form.get(name) ?? "").trim()])));
        }}
      >
        <label>{t("Topic")}<TopicInput value={given.get("topic") ?? ""} /></label>
        {fields.map(([name, title]) => <label>{t(title)}<input name={name} defaultValue={given.get(name) ?? ""} /></label>)}
        <button>{t("Search")}</button>
        <button type="button" onClick={() => setRunning(!running)}>{running ? t("Pause") : t("Continue")}</button>
      </form>
      <Errors of={state} />
      {state.missing && <p class="remark">{t("This topic does not exist, or none of its brokers is running")}</p>}
      {!given.get("topic") ? <p class="soft">{t("Choose a topic")}</p> : (
        <p role="status">
          {count(seen)} {t("received")}
          {skipped > 0 && <strong>, {count(skipped)} {t("skipped because of the high rate")}</strong>}
          {unsearched > 0 && <strong>, {count(unsearched)} {t("not searched because of the high rate")}</strong>}
          {seen > KEPT && `, ${t("the latest are shown")}: ${count(KEPT)}`}
          {!running && `, ${t("paused")}`}
        </p>
      )}
      {items.map((m) => <One key={placeOf(m)} message={m} />)}
    </>
  );
}
