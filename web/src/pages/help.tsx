/** The manual: the pages that "crocket help PAGE" shows in a terminal. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Markdown, sectionsOf, type Section } from "../markdown";
import { Filter, link, Loaded, type Answer, type Place } from "../parts";
import { inEnglish, t } from "../words";

interface ManualPage {
  name: string;
  /** Former names of the page, which bookmarks still have, and subjects that people look for. */
  otherNames: string[];
  /** Its part of the manual, such as "Operate". */
  part: string;
  about: string;
  title: string;
  text: string;
}

/** src/serve/console/manual.h describes the text. */
function pagesOf(manual: string): ManualPage[] {
  return manual.split("\f").slice(1).map((page) => {
    const [, name = "", part = "", about = "", others = "", text = ""] = /^(\S+) ([^:]*): (.*)\n(.*)\n([^]*)/.exec(page) ?? [];
    return { name, otherNames: others.split(" ").filter(Boolean), part, about, title: /^# (.*)/m.exec(text)?.[1] ?? "", text };
  });
}

function useManual(): Answer<ManualPage[]> {
  const [answer, setAnswer] = useState<Answer<ManualPage[]>>({});
  useEffect(() => {
    fetch("/manual")
      .then((response) => (response.ok ? response.text() : Promise.reject(new Error(response.statusText))))
      .then((text) => setAnswer({ value: pagesOf(text) }), (error: Error) => setAnswer({ error: error.message }));
  }, []);
  return answer;
}

interface Found {
  page: ManualPage;
  sections: Section[];
  /** Titles with the words come first, then pages with a section that has them all. */
  order: number;
}

/** words: in any order, also Chinese ones that the console uses. */
function search(pages: ManualPage[], words: string[]): Found[] {
  const all = (text: string): boolean => words.every((word) => text.toLowerCase().includes(word));
  return pages
    .filter((page) => all(`${page.name} ${page.otherNames.join(" ")} ${page.about} ${page.text}`))
    .map((page) => {
      const sections = words.length > 0 ? sectionsOf(page.text).slice(1).filter((section) => all(section.text)) : [];
      const order = all(`${page.name} ${page.title}`) ? 0 : sections.some((section) => all(section.title)) ? 1 : sections.length > 0 ? 2 : 3;
      return { page, sections, order };
    })
    .sort((a, b) => a.order - b.order);
}

function PageList(props: { found: Found[] }): JSX.Element {
  return (
    <ul lang="en" class="contents">
      {props.found.map(({ page, sections }) => (
        <li>
          <a href={link("help", { name: page.name })}>{page.title}</a> <span class="soft">{page.about}</span>
          {sections.length > 0 && <p>{sections.map(({ title, at }) => <a href={link("help", { name: page.name, at })}>{title}</a>)}</p>}
        </li>
      ))}
    </ul>
  );
}

/** The pages by part of the manual, or those that have the words. */
function Contents(props: { pages: ManualPage[]; words: string }): JSX.Element {
  const words = props.words.split(/\s+/).filter(Boolean).flatMap((word) => inEnglish(word).toLowerCase().split(" "));
  const found = search(props.pages, words);
  if (found.length === 0) return <p class="soft">{t("No page has these words")}</p>;
  if (words.length > 0) return <PageList found={found} />;
  const parts = [...new Set(props.pages.map(({ part }) => part))];
  return <>{parts.map((part) => <><h2 lang="en">{part}</h2><PageList found={found.filter(({ page }) => page.part === part)} /></>)}</>;
}

/** Stays at the top of the window: some pages are long. */
function Way(props: { page: ManualPage }): JSX.Element {
  const { name, text } = props.page;
  const sections = sectionsOf(text).slice(1);
  const close = (event: Event): void => (event.currentTarget as HTMLElement).closest("details")?.removeAttribute("open");
  return (
    <nav class="way-back" aria-label={t("Help")}>
      <a href={link("help")}>{t("All pages of the manual")}</a>
      {sections.length > 1 && (
        <details key={name}>
          <summary>{t("On this page")}</summary>
          <ul lang="en">{sections.map(({ title, at, level }) => <li class={`level${level}`}><a href={link("help", { name, at })} onClick={close}>{title}</a></li>)}</ul>
        </details>
      )}
    </nav>
  );
}

function Page(props: { page: ManualPage; at: string }): JSX.Element {
  const { page, at } = props;
  useEffect(() => {
    const frame = requestAnimationFrame(() => document.getElementById(at)?.scrollIntoView()); // after the new page began at its top
    return () => cancelAnimationFrame(frame);
  }, [page, at]);
  return <><Way page={page} /><Markdown text={page.text} page={page.name} /></>;
}

export function Help(props: { place: Place }): JSX.Element {
  const { given } = props.place;
  const answer = useManual();
  return (
    <Loaded answer={answer}>
      {(pages) => {
        const wanted = given.get("name") ?? "";
        const page = pages.find(({ name, otherNames }) => name === wanted || otherNames.includes(wanted));
        if (page !== undefined) return <Page page={page} at={given.get("at") ?? ""} />;
        return <><h1>{t("Help")}</h1><Filter place={props.place} /><Contents pages={pages} words={given.get("q") ?? ""} /></>;
      }}
    </Loaded>
  );
}
