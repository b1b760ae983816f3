/** Chooses the page by the address: #/topics?q=orders&page=1 */
import { render, type JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { BrokerPage, Brokers } from "./pages/brokers";
import { DeadLetters } from "./pages/dead";
import { DiscardsPage } from "./pages/discards";
import { GroupPage, Groups } from "./pages/groups";
import { Help } from "./pages/help";
import { Gate } from "./pages/login";
import { Messages } from "./pages/messages";
import { Overview } from "./pages/overview";
import { Scaling } from "./pages/scaling";
import { TailPage } from "./pages/tail";
import { TopicPage, Topics } from "./pages/topics";
import { TrashPage } from "./pages/trash";
import { Users } from "./pages/users";
import { link, type Place } from "./parts";
import { logOut, type Session } from "./session";
import { choose, currentLanguage, t } from "./words";

interface PageRow {
  section: string;
  show: (place: Place, given: (name: string) => string) => JSX.Element;
}

const pages: Record<string, PageRow> = {
  overview: { section: "overview", show: () => <Overview /> },
  topics: { section: "topics", show: (place) => <Topics place={place} /> },
  topic: { section: "topics", show: (_, given) => <TopicPage key={given("name")} name={given("name")} /> },
  groups: { section: "groups", show: (place) => <Groups place={place} /> },
  group: { section: "groups", show: (_, given) => <GroupPage key={given("name")} name={given("name")} /> },
  messages: { section: "messages", show: (place) => <Messages place={place} /> },
  tail: { section: "messages", show: (place) => <TailPage place={place} /> },
  dead: { section: "dead", show: (_, given) => <DeadLetters key={given("group")} group={given("group")} to={given("to")} /> },
  discards: { section: "discards", show: (_, given) => <DiscardsPage topic={given("topic")} group={given("group")} /> },
  trash: { section: "trash", show: () => <TrashPage /> },
  brokers: { section: "brokers", show: (place) => <Brokers key={place.page} /> },
  broker: { section: "brokers", show: (place) => <BrokerPage place={place} /> },
  scaling: { section: "scaling", show: (place) => <Scaling place={place} /> },
  help: { section: "help", show: (place) => <Help place={place} /> },
  users: { section: "users", show: () => <Users /> },
};

const sections: [page: string, title: string][] = [
  ["overview", "Overview"],
  ["topics", "Topics"],
  ["groups", "Groups"],
  ["messages", "Messages"],
  ["dead", "Dead letters"],
  ["discards", "Discards"],
  ["trash", "Trash"],
  ["brokers", "Brokers"],
  ["scaling", "Scaling"],
  ["help", "Help"],
];

/** Only for administrators, on servers with users. */
const users: typeof sections = [["users", "Users"]];

function useHash(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const changed = (): void => setHash(location.hash);
    window.addEventListener("hashchange", changed);
    changed(); // effects run after the first paint, and the address may have changed since the render
    return () => window.removeEventListener("hashchange", changed);
  }, []);
  return hash;
}

/** "/" focuses the search field. */
function useSearchKey(): void {
  useEffect(() => {
    const pressed = (event: KeyboardEvent): void => {
      if (event.key !== "/" || (event.target as HTMLElement).closest("input, textarea, select, dialog") !== null) return;
      const field = document.querySelector<HTMLInputElement>("form[role=search] input");
      if (field === null) return;
      event.preventDefault();
      field.focus();
    };
    window.addEventListener("keydown", pressed);
    return () => window.removeEventListener("keydown", pressed);
  }, []);
}

/** Another page has a title of its own for the browser's history, begins at its top, and keys go on there. */
function useArrival(page: string, section: string, subject: string): void {
  const first = useRef(true);
  document.title = [subject, section, "Crocket"].filter(Boolean).join(" – ");
  useLayoutEffect(() => {
    if (!first.current) {
      window.scrollTo(0, 0);
      document.getElementById("content")?.focus({ preventScroll: true });
    }
    first.current = false;
  }, [page, subject]);
}

function Console(props: { session: Session }): JSX.Element {
  const { name: user, administrator, needed } = props.session;
  const [language, setLanguage] = useState(currentLanguage());
  const [name = "", query = ""] = useHash().replace(/^#\/?/, "").split("?");
  useSearchKey();
  const page = pages[name] === undefined ? "overview" : name;
  const { section, show } = pages[page] as PageRow;
  const given = new URLSearchParams(query);
  const other = language === "en" ? "zh" : "en";
  const title = [...sections, ...users].find(([to]) => to === section)?.[1] ?? "";
  useArrival(page, t(title), given.get("name") ?? given.get("group") ?? given.get("topic") ?? "");
  return (
    <>
      <a class="skip" href="#content" onClick={(event) => { event.preventDefault(); document.getElementById("content")?.focus(); }}>
        {t("Skip to content")}
      </a>
      <header>
        <strong>Crocket</strong>
        <nav aria-label={t("Sections")}>
          {[...sections, ...(administrator && needed ? users : [])].filter(([to]) => administrator || to !== "trash").map(([to, title]) => <a href={link(to)} aria-current={to === section ? "page" : undefined}>{t(title)}</a>)}
        </nav>
        <button lang={other} onClick={() => { choose(other); setLanguage(other); }}>{other === "zh" ? "中文" : "English"}</button>
        {user !== undefined && <button onClick={() => void logOut()}>{t("Log out")} {user}</button>}
      </header>
      <main id="content" tabIndex={-1}>
        {show({ page, given }, (parameter) => given.get(parameter) ?? "")}
      </main>
    </>
  );
}

document.documentElement.lang = currentLanguage();
render(<Gate>{(session) => <Console session={session} />}</Gate>, document.body);
