/** New messages, live. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { get, type Message, type Tail } from "../api";
import { count } from "../format";
import { One } from "../message";
import { Errors, link, TopicInput, type Place } from "../parts";
import { t } from "../words";

const EVERY_MS = 1000;
const KEPT = 200;

interface State {
  items: Message[];
  seen: number;
  skipped: number;
  errors: string[];
  forbidden?: boolean;
}

const nothing: State = { items: [], seen: 0, skipped: 0, errors: [] };

function add(state: State, more: Tail): State {
  const items = [...more.items].sort((a, b) => b.stored - a.stored);
  return {
    items: [...items, ...state.items].slice(0, KEPT),
    seen: state.seen + items.length,
    skipped: state.skipped + more.skipped,
    errors: more.errors,
    forbidden: more.forbidden,
  };
}

function useTail(given: URLSearchParams, running: boolean): State {
  const [state, setState] = useState(nothing);
  const wanted = given.toString();
  useEffect(() => setState(nothing), [wanted]);
  useEffect(() => {
    if (!running || !given.get("topic")) return undefined;
    let ended = false;
    let timer = 0;
    let at = "";
    const ask = async (): Promise<void> => {
      try {
        const more = await get<Tail>("tail", { ...Object.fromEntries(given), at });
        at = more.at;
        if (!ended) setState((last) => add(last, more));
      } catch (error) {
        if (!ended) setState((last) => ({ ...last, errors: [(error as Error).message], forbidden: false }));
      }
      if (!ended) timer = window.setTimeout(ask, EVERY_MS);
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
  const { items, seen, skipped } = state;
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
      {!given.get("topic") ? <p class="soft">{t("Choose a topic")}</p> : (
        <p role="status">{count(seen)} {t("received")}{skipped > 0 && <strong>, {count(skipped)} {t("skipped because of the high rate")}</strong>}{!running && `, ${t("paused")}`}</p>
      )}
      {items.map((m) => <One key={m.offsetId} message={m} />)}
    </>
  );
}
