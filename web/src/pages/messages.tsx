import type { JSX } from "preact";
import type { Messages as Found, Parameters } from "../api";
import { fieldOfTime, time, timeOfField } from "../format";
import { One, placeOf } from "../message";
import { Errors, link, Loaded, TopicInput, useAnswer, useSearch, type Place } from "../parts";
import { t } from "../words";

const TEXTS = ["topic", "id", "key", "tag", "field", "text", "broker", "queue", "offset"] as const;
const TIMES = ["from", "to"] as const;

function Search(props: { place: Place; search: (terms: Parameters) => void }): JSX.Element {
  const of = (name: string): string => props.place.given.get(name) ?? "";
  const more = ["text", "from", "to", "broker", "queue", "offset"].some((name) => of(name) !== "");
  return (
    <form
      role="search"
      key={props.place.given.toString()}
      onSubmit={(event) => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget as HTMLFormElement);
        const text = (name: string): string => String(fields.get(name) ?? "").trim();
        props.search({
          ...Object.fromEntries(TEXTS.map((name) => [name, text(name)])),
          ...Object.fromEntries(TIMES.map((name) => [name, timeOfField(text(name))])),
        });
      }}
    >
      <label>{t("Topic")}<TopicInput value={of("topic")} /></label>
      <label>{t("Message id")}<input name="id" defaultValue={of("id")} /></label>
      <label>{t("Key")}<input name="key" defaultValue={of("key")} /></label>
      <label>{t("Tag")}<input name="tag" defaultValue={of("tag")} /></label>
      <label>{t("JSON field")}<input name="field" defaultValue={of("field")} placeholder="customer.id=17" /></label>
      <button>{t("Search")}</button>
      <details class="more" open={more}>
        <summary>{t("By text, time or offset")}</summary>
        <div class="fields">
          <label>{t("Text in the body")}<input name="text" defaultValue={of("text")} /></label>
          <label>{t("Stored after")}<input name="from" type="datetime-local" step={1} defaultValue={fieldOfTime(of("from"))} /></label>
          <label>{t("Stored before")}<input name="to" type="datetime-local" step={1} defaultValue={fieldOfTime(of("to"))} /></label>
          <label>{t("Broker")}<input name="broker" defaultValue={of("broker")} /></label>
          <label>{t("Queue")}<input name="queue" type="number" min={0} defaultValue={of("queue")} /></label>
          <label>{t("From offset")}<input name="offset" type="number" min={0} defaultValue={of("offset")} /></label>
        </div>
      </details>
    </form>
  );
}

/** The link to the next page, if there is one. */
function further(place: Place, found: Found): string | undefined {
  if (found.next === undefined && found.nextOffset === undefined) return undefined;
  return link(place.page, { ...Object.fromEntries(place.given), at: found.next, offset: found.nextOffset });
}

function Results(props: { place: Place }): JSX.Element {
  const answer = useAnswer<Found>("messages", Object.fromEntries(props.place.given), 0);
  return (
    <Loaded answer={answer}>
      {(found) => {
        const next = further(props.place, found);
        const isPart = next !== undefined || props.place.given.has("at") || (found.errors ?? []).length > 0;
        return (
          <>
            <Errors of={found} />
            {found.incomplete && <p class="note" role="status">{t("More messages were found than can be listed. Narrow the search, for example by time")}</p>}
            {found.items.length === 0 && !found.forbidden && <p class="soft" role="status">{isPart ? t("No messages found in the part that was searched") : t("No messages found")}</p>}
            {found.items.map((m) => <One key={placeOf(m)} message={m} open={found.items.length === 1} />)}
            {found.searchedTo !== undefined && <p class="note" role="status">{t("Searched back to")} {time(found.searchedTo)}</p>}
            {next !== undefined && <p><a href={next}>{found.searchedTo !== undefined || found.items.length === 0 ? t("Continue") : t("More messages")}</a></p>}
          </>
        );
      }}
    </Loaded>
  );
}

export function Messages(props: { place: Place }): JSX.Element {
  const topic = props.place.given.get("topic") ?? "";
  const [asked, search] = useSearch(props.place);
  return (
    <>
      <h1>{t("Messages")}</h1>
      <Search place={props.place} search={search} />
      {topic === "" ? <p class="soft">{t("Choose a topic")}</p> : <Results key={asked} place={props.place} />}
    </>
  );
}
