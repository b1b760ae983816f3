/** Chooses the page by the address: #/topics?q=orders&page=1 */
import { render, type JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ignoreSecondClick } from "./change";
import { duration } from "./format";
import { LanguageButton } from "./language";
import { BrokerPage, Brokers } from "./pages/brokers";
import { DeadLetters } from "./pages/dead";
import { DelayedPage } from "./pages/delayed";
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
import { link, useAge, Withheld, type Place } from "./parts";
import { OnlyFor, Rights } from "./rights";
import { logOut, seesCluster, type Session } from "./session";
import { currentLanguage, t } from "./words";

interface PageRow {
  /** The page whose tab is marked. */
  tab: string;
  show: (place: Place, given: (name: string) => string) => JSX.Element;
}

const pages: Record<string, PageRow> = {
  overview: { tab: "overview", show: () => <Overview /> },
  topics: { tab: "topics", show: (place) => <Topics place={place} /> },
  topic: { tab: "topics", show: (_, given) => <TopicPage key={given("name")} name={given("name")} /> },
  groups: { tab: "groups", show: (place) => <Groups place={place} /> },
  group: { tab: "groups", show: (_, given) => <GroupPage key={given("name")} name={given("name")} /> },
  messages: { tab: "messages", show: (place) => <Messages place={place} /> },
  tail: { tab: "tail", show: (place) => <TailPage place={place} /> },
  dead: { tab: "dead", show: (_, given) => <DeadLetters key={given("group")} group={given("group")} at={given("at")} /> },
  delayed: { tab: "delayed", show: (place) => <DelayedPage place={place} /> },
  discards: { tab: "discards", show: (_, given) => <DiscardsPage topic={given("topic")} group={given("group")} /> },
  trash: { tab: "trash", show: () => <OnlyFor call="trash/restore"><TrashPage /></OnlyFor> },
  brokers: { tab: "brokers", show: (place) => <Brokers key={place.page} /> },
  broker: { tab: "brokers", show: (place) => <BrokerPage place={place} /> },
  scaling: { tab: "scaling", show: (place) => <Scaling place={place} /> },
  help: { tab: "help", show: (place) => <Help place={place} /> },
  users: { tab: "users", show: () => <OnlyFor call="user/create"><Users /></OnlyFor> },
};

interface Tab {
  page: string;
  title: string;
  /** Whether it is of use to this user. */
  shown?: (session: Session) => boolean;
}

/** The entries of the navigation. Each leads to its first tab. */
const sections: { title: string; tabs: Tab[] }[] = [
  { title: "Overview", tabs: [{ page: "overview", title: "Overview" }] },
  { title: "Topics", tabs: [{ page: "topics", title: "Topics" }] },
  { title: "Groups", tabs: [{ page: "groups", title: "Groups" }] },
  {
    title: "Messages",
    tabs: [
      { page: "messages", title: "Messages" },
      { page: "tail", title: "Live messages" },
      { page: "delayed", title: "Delayed messages" },
      { page: "dead", title: "Dead letters" },
      { page: "discards", title: "Discards", shown: seesCluster },
    ],
  },
  {
    title: "Cluster",
    tabs: [
      { page: "brokers", title: "Brokers", shown: seesCluster },
      { page: "scaling", title: "Scaling", shown: seesCluster },
      { page: "trash", title: "Trash", shown: (session) => session.administrator },
      { page: "users", title: "Users", shown: (session) => session.administrator && session.needed },
    ],
  },
  { title: "Help", tabs: [{ page: "help", title: "Help" }] },
];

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

/** Without this, a page would go on showing a healthy cluster while its own machine hangs. */
function Age(): JSX.Element {
  const age = useAge();
  if (age === undefined) return <></>;
  return <p class="alarm"><span role="alert">{t("The console's server does not respond. Age of this page's data")}</span>: {duration(age)}</p>;
}

function Console(props: { session: Session }): JSX.Element {
  const { name: user } = props.session;
  const [, setLanguage] = useState(currentLanguage());
  const [name = "", query = ""] = useHash().replace(/^#\/?/, "").split("?");
  useSearchKey();
  const page = pages[name] === undefined ? "overview" : name;
  const { tab, show } = pages[page] as PageRow;
  const given = new URLSearchParams(query);
  const section = sections.find(({ tabs }) => tabs.some((one) => one.page === tab));
  const title = section?.tabs.find((one) => one.page === tab)?.title ?? "";
  const usable = (tabs: Tab[] = []): Tab[] => tabs.filter((one) => one.shown?.(props.session) ?? true);
  const tabs = usable(section?.tabs);
  const isWithheld = !seesCluster() && (tab === "brokers" || tab === "scaling");
  const topic = given.get("topic") ?? ""; // it stays when the user changes to another tab
  const subject = (kind: string): string => (section?.title === "Cluster" ? "" : given.get(page === kind ? "name" : kind) ?? "");
  useArrival(page, t(title), given.get("name") ?? given.get("group") ?? given.get("topic") ?? "");
  return (
    <>
      <a class="skip" href="#content" onClick={(event) => { event.preventDefault(); document.getElementById("content")?.focus(); }}>
        {t("Skip to content")}
      </a>
      <header>
        <strong>Crocket</strong>
        <nav aria-label={t("Sections")}>
          {sections.map((one) => usable(one.tabs).slice(0, 1).map((first) => <a href={link(first.page)} aria-current={one === section ? "true" : undefined}>{t(one.title)}</a>))}
        </nav>
        <LanguageButton chosen={setLanguage} />
        {user !== undefined && <button onClick={() => void logOut()}>{t("Log out")} {user}</button>}
      </header>
      {tabs.length > 1 && (
        <nav class="tabs" aria-label={t(section?.title ?? "")}>
          {tabs.map((one) => <a href={link(one.page, { topic })} aria-current={one.page === tab ? "page" : undefined}>{t(one.title)}</a>)}
        </nav>
      )}
      <main id="content" tabIndex={-1}>
        <Age />
        <Rights session={props.session} topic={subject("topic")} group={subject("group")}>
          {isWithheld ? <Withheld /> : show({ page, given }, (parameter) => given.get(parameter) ?? "")}
        </Rights>
      </main>
    </>
  );
}

document.addEventListener("click", ignoreSecondClick, true);
document.documentElement.lang = currentLanguage();
render(<Gate>{(session) => <Console session={session} />}</Gate>, document.body);
