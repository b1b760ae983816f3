/** The delayed messages of a topic: list and cancel them. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { post, type Delayed, type DelayedList } from "../api";
import { count, time } from "../format";
import { AFTER_CHANGES, askAgain, Loaded, Table, TopicInput, useAnswer, useSearch, type Column, type Place } from "../parts";
import { useMay } from "../rights";
import { t } from "../words";

const STATES = { waiting: "Waiting", cancelled: "Cancelled", tooLate: "Too late", notCancellable: "Not cancellable", unknown: "Result unknown" };
const LOOKS = { waiting: undefined, cancelled: "good", tooLate: "bad", notCancellable: "soft", unknown: "bad" };

function Rows(props: { name: string; items: Delayed[]; cancel?: (m: Delayed) => void }): JSX.Element {
  const { cancel } = props;
  const columns: Column<Delayed>[] = [
    { title: t("Due"), cell: (m) => time(m.due) },
    { title: t("Message id"), cell: (m) => <span class="wrap">{m.id ?? "–"}</span> },
    { title: t("Key"), cell: (m) => <span class="wrap">{m.keys ?? "–"}</span> },
    { title: t("Tag"), cell: (m) => <span class="wrap">{m.tag ?? "–"}</span> },
    {
      title: t("State"),
      cell: (m) => (
        <span class="wrap">
          <span class={LOOKS[m.state]}>{t(STATES[m.state])}{m.why !== undefined && `: ${t(m.why)}`}</span>
          {cancel && m.state === "waiting" && <> <button onClick={() => cancel(m)}>{t("Cancel delivery")} …</button></>}
        </span>
      ),
    },
  ];
  return <Table cards name={props.name} items={props.items} columns={columns} none={t("No delayed messages found")} />;
}

/** Shows the chosen messages, and cancels exactly these. */
function Cancellation(props: { topic: string; chosen: Delayed[]; close: () => void }): JSX.Element {
  const [results, setResults] = useState<Delayed[]>();
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const at = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => at.current?.focus(), [results]);
  const act = async (): Promise<void> => {
    setBusy(true);
    setError("");
    try {
      setResults((await post<DelayedList>("delayed/cancel", { topic: props.topic, messages: props.chosen })).messages);
    } catch (failure) {
      setError((failure as Error).message);
    }
    setBusy(false);
    askAgain();
  };
  const cancelled = results?.filter((m) => m.state === "cancelled").length;
  return (
    <div class="preview" ref={at} tabIndex={-1}>
      {results === undefined
        ? <strong>{t("These messages will never be delivered")}: {count(props.chosen.length)}</strong>
        : <strong role="status" class={cancelled === results.length ? "good" : "bad"}>{t("Cancelled")}: {count(cancelled)} / {count(results.length)}</strong>}
      <Rows name={t("Selection")} items={results ?? props.chosen} />
      {error !== "" && <p class="alarm" role="alert">{error}</p>}
      <form onSubmit={(event) => { event.preventDefault(); void act(); }}>
        {results === undefined && <button class="danger" disabled={isBusy}>{t("Cancel delivery")}</button>}
        <button type="button" disabled={isBusy} onClick={props.close}>{t("Back")}</button>
      </form>
    </div>
  );
}

function Results(props: { topic: string; place: Place }): JSX.Element {
  const answer = useAnswer<DelayedList>("delayed", Object.fromEntries(props.place.given), AFTER_CHANGES);
  const [chosen, choose] = useState<Delayed[]>();
  const mayCancel = useMay("delayed/cancel");
  if (chosen !== undefined) return <Cancellation topic={props.topic} chosen={chosen} close={() => choose(undefined)} />;
  return (
    <Loaded answer={answer}>
      {({ messages, total, incomplete }) => {
        const waiting = messages.filter((m) => m.state === "waiting");
        return (
          <>
            {incomplete !== undefined && <p class="alarm" role="alert">{t("This list is incomplete")}: {incomplete}</p>}
            {total > messages.length && <p class="note" role="status">{t("Only those that are due first are shown")}: {count(messages.length)} / {count(total)}</p>}
            {mayCancel && waiting.length > 1 && <p class="choices"><button onClick={() => choose(waiting)}>{t("Cancel all shown")}: {count(waiting.length)} …</button></p>}
            {(messages.length > 0 || incomplete === undefined) && <Rows name={t("Delayed messages")} items={messages} cancel={mayCancel ? (m) => choose([m]) : undefined} />}
          </>
        );
      }}
    </Loaded>
  );
}

export function DelayedPage(props: { place: Place }): JSX.Element {
  const of = (name: string): string => props.place.given.get(name) ?? "";
  const [asked, go] = useSearch(props.place);
  const search = (event: Event): void => {
    event.preventDefault();
    const fields = [...new FormData(event.currentTarget as HTMLFormElement)];
    go(Object.fromEntries(fields.map(([name, value]) => [name, String(value).trim()])));
  };
  return (
    <>
      <h1>{t("Delayed messages")}</h1>
      <form role="search" key={`form ${props.place.given.toString()}`} onSubmit={search}>
        <label>{t("Topic")}<TopicInput value={of("topic")} /></label>
        <label>{t("Key")}<input name="key" defaultValue={of("key")} /></label>
        <label>{t("Message id")}<input name="id" defaultValue={of("id")} /></label>
        <button>{t("Search")}</button>
      </form>
      {of("topic") === "" ? <p class="soft">{t("Choose a topic")}</p> : <Results key={asked} topic={of("topic")} place={props.place} />}
    </>
  );
}
