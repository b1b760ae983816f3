/** Components shared by the pages. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Forbidden, get, Missing, query, silentSince, type Page, type Parameters } from "./api";
import { count, share } from "./format";
import { sentence } from "./sentences";
import { t } from "./words";

const AGAIN_MS = 5000;
/** In place of an interval: the request is repeated only after a change. With 0 it never is. */
export const AFTER_CHANGES = -1;
/** Characters of a text that stays on one line in a table. An address fits. */
const SHORT = 21;
const LINKS = 3;

export interface Answer<T> {
  value?: T;
  error?: string;
  forbidden?: boolean;
  /** What was asked for does not exist, so an earlier answer does not count either. */
  missing?: boolean;
}

/**
 * Sends a request now and every few seconds while the page is visible. After an error the last answer is kept; with `keep` also
 * while other parameters are asked for.
 */
export function useAnswer<T>(call: string, parameters: Parameters, againMs = AGAIN_MS, keep = false): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  const wanted = call + query(parameters);
  useEffect(() => {
    let timer = 0;
    let turn = 0; // an answer to an earlier question is not shown
    const ask = async (): Promise<void> => {
      const mine = ++turn;
      window.clearTimeout(timer);
      if (!document.hidden || mine === 1 || againMs <= 0) { // without an interval, nothing would ask once the page is visible
        try {
          const value = await get<T>(call, parameters);
          if (mine === turn) setAnswer({ value });
        } catch (error) {
          const missing = error instanceof Missing;
          if (mine === turn) setAnswer((last) => ({ value: missing ? undefined : last.value, error: (error as Error).message, forbidden: error instanceof Forbidden, missing }));
        }
      }
      if (mine === turn && againMs > 0) timer = window.setTimeout(ask, againMs);
    };
    if (!keep) setAnswer({});
    void ask();
    if (againMs !== 0) asking.add(ask);
    return () => {
      turn = -1;
      asking.delete(ask);
      window.clearTimeout(timer);
    };
  }, [wanted, againMs]);
  return answer;
}

/** The ms since the server's last response, while it does not respond. */
export function useAge(): number | undefined {
  const [age, setAge] = useState<number | undefined>();
  useEffect(() => {
    const timer = window.setInterval(() => {
      const since = silentSince();
      setAge(since === undefined ? undefined : Date.now() - since);
    }, 1000);
    return () => window.clearInterval(timer);
  }, []);
  return age;
}

const asking = new Set<() => void>();

/** So that the page shows a change at once. */
export function askAgain(): void {
  for (const ask of asking) ask();
}

/** Returns a key for the results of a search, and the function that goes to one. The key also changes if the terms do not. */
export function useSearch(place: Place): [key: string, search: (terms: Parameters) => void] {
  const [turn, setTurn] = useState(0);
  const search = (terms: Parameters): void => {
    const before = location.hash;
    location.hash = link(place.page, terms);
    if (location.hash === before) setTurn(turn + 1);
  };
  return [`${turn} ${place.given.toString()}`, search];
}

export function link(page: string, parameters: Parameters = {}): string {
  return `#/${page}${query(parameters)}`;
}

/** A name that may be long: lines end after its signs, if they can. */
export function Name(props: { text: string }): JSX.Element {
  return <span class={props.text.length > SHORT ? "long-name" : undefined}>{props.text.split(/(?<=[_.@%-])/).map((part, i) => <>{i > 0 && <wbr />}{part}</>)}</span>;
}

/** After a colon a command lasts to the end of its clause. Within a sentence it has no arguments. */
const COMMAND = /((?<=: |：)crocket .*?(?=[.,;] | \(|[^ -~]|$)|\bcrocket (?:(?:admin|store|cert) \w+|mirror switch|\w+)(?: --[\w-]+)*)/;

/** The server's advice, with its commands set apart. */
export function Advice(props: { text: string }): JSX.Element {
  return <span class="advice">{props.text.split(COMMAND).map((part, i) => (i % 2 === 1 ? <code>{part}</code> : part))}</span>;
}

/** Stands for what the user may not see. */
export function Withheld(props: { why?: string }): JSX.Element {
  return <details class="withheld"><summary>{t("Your permissions do not include this")}</summary><Advice text={props.why ?? ""} /></details>;
}

/** The errors of a topic's queues, which are often the same. */
export function Errors(props: { of: { errors?: string[]; forbidden?: boolean } }): JSX.Element {
  const { errors = [], forbidden } = props.of;
  if (forbidden) return <Withheld why={errors[0]} />;
  return <>{[...new Set(errors)].map((text) => <p class="alarm" role="alert">{text}</p>)}</>;
}

/** Shows an answer. An error does not hide the previous answer. missing: what to say if its subject does not exist. */
export function Loaded<T>(props: { answer: Answer<T>; missing?: ComponentChildren; children: (value: T) => ComponentChildren }): JSX.Element {
  const { value, error, forbidden } = props.answer;
  if (forbidden) return <Withheld why={error} />;
  if (props.answer.missing && props.missing !== undefined) return <p class="remark" role="status">{props.missing}</p>;
  return (
    <>
      {error !== undefined && <p class="alarm" role="alert">{sentence(error)}</p>}
      {value !== undefined ? props.children(value) : error === undefined && <p class="soft">{t("loading")} …</p>}
    </>
  );
}

/** Links to the pages of topics, groups or brokers; of many only the first. */
export function Links(props: { page: string; names: string[] }): JSX.Element {
  const { page, names } = props;
  return (
    <span class="wrap">
      {names.slice(0, LINKS).map((name, i) => <>{i > 0 && ", "}<a href={link(page, { name })}><Name text={name} /></a></>)}
      {names.length > LINKS && ` + ${count(names.length - LINKS)}`}
      {names.length === 0 && "–"}
    </span>
  );
}

/** Collects the items that have the same key, in the order of their first ones. */
export function grouped<T>(items: T[], key: (item: T) => string): [T, ...T[]][] {
  const all = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const alike = all.get(key(item));
    if (alike === undefined) all.set(key(item), [item]);
    else alike.push(item);
  }
  return [...all.values()];
}

export function sum<T>(items: T[], of: (item: T) => number | undefined): number {
  return items.reduce((n, item) => n + (of(item) ?? 0), 0);
}

export function Tile(props: { title: string; children: ComponentChildren }): JSX.Element {
  return (
    <div class="tile">
      <dt>{props.title}</dt>
      <dd>{props.children}</dd>
    </div>
  );
}

export function Bar(props: { part: number }): JSX.Element {
  return <span class="bar"><span style={{ width: `${props.part}%` }} /></span>;
}

/** A part of the new messages, as a number and a bar. */
export function Part(props: { part: number; queues?: number }): JSX.Element {
  const { part, queues } = props;
  return (
    <span class="part">
      {share(part)} {(queues ?? 0) > 0 && <small>{count(queues)} {queues === 1 ? t("queue") : t("queues")}</small>}
      <Bar part={part} />
    </span>
  );
}

export interface Column<T> {
  title: string;
  cell: (item: T) => ComponentChildren;
  number?: boolean;
  /** The server sorts by this member. */
  sort?: string;
  /** The table sorts by this value. */
  by?: (item: T) => number | string | undefined;
}

/** The state of a list is part of the page's address, so that links and "back" work. */
export interface Place {
  page: string;
  given: URLSearchParams;
}

function move(place: Place, changes: Parameters): string {
  return link(place.page, { ...Object.fromEntries(place.given), range: undefined, ...changes }); // charts put theirs back
}

/** An order is the key of a column, with "-" before it for descending. choose: changes that of a table which has all its rows. */
function Head<T>(props: { column: Column<T>; order: string; place?: Place; choose: (order: string) => void }): JSX.Element {
  const { column: { title, number, sort, by }, order, place } = props;
  const key = sort ?? title;
  const sorted = ({ [key]: "ascending", [`-${key}`]: "descending" } as const)[order];
  const next = sorted === "ascending" || (sorted === undefined && number) ? `-${key}` : key;
  const text = <>{title}{sorted && <span aria-hidden="true"> {sorted === "ascending" ? "▲" : "▼"}</span>}</>;
  let content = text;
  if (place && sort) content = <a href={move(place, { sort: next, page: undefined })}>{text}</a>;
  if (by) content = <button onClick={() => props.choose(next)}>{text}</button>;
  return <th scope="col" class={number ? "number" : undefined} aria-sort={sorted}>{content}</th>;
}

/** Rows without a value come last. */
function inOrder<T>(items: T[], columns: Column<T>[], order: string): T[] {
  const by = columns.find(({ title }) => order === title || order === `-${title}`)?.by;
  if (by === undefined) return items;
  const sign = order.startsWith("-") ? -1 : 1;
  return [...items].sort((first, second) => {
    const [a, b] = [by(first), by(second)];
    if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
    return sign * (typeof a === "number" ? a - Number(b) : a.localeCompare(String(b), undefined, { numeric: true }));
  });
}

/** Where a table lacks room, long texts take several lines, and a time goes below its date. */
function wrapped(content: ComponentChildren): ComponentChildren {
  if (typeof content !== "string") return content;
  const [, date, clock] = /^(\d{4}-\d\d-\d\d) ([\d:]{8})$/.exec(content) ?? [];
  if (date !== undefined) return <span class="time"><span>{date}</span> <span>{clock}</span></span>;
  return content.length > SHORT ? <span class="wrap">{content}</span> : content;
}

/** none: what to say instead of an empty table. cards: on a phone each row is a card, so that nothing lies beyond the edge. */
export function Table<T>(props: { name: string; columns: Column<T>[]; items: T[]; place?: Place; none?: string; cards?: boolean }): JSX.Element {
  const [chosen, choose] = useState("");
  const order = props.place ? (props.place.given.get("sort") ?? "name") : chosen;
  if (props.items.length === 0) return <p class="soft">{props.none ?? t("no data")}</p>;
  return (
    <div class={props.cards ? "scroll cards" : "scroll"} role="region" aria-label={props.name} tabIndex={0}>
      <table aria-label={props.name}>
        <thead>
          <tr>{props.columns.map((c) => <Head column={c} order={order} place={props.place} choose={choose} />)}</tr>
        </thead>
        <tbody>
          {inOrder(props.items, props.columns, chosen).map((item) => (
            <tr>{props.columns.map((c) => <td class={c.number ? "number" : undefined} data-title={c.title}>{wrapped(c.cell(item))}</td>)}</tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Filter(props: { place: Place }): JSX.Element {
  const text = props.place.given.get("q") ?? "";
  return (
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        const field = new FormData(event.currentTarget as HTMLFormElement).get("q");
        location.hash = move(props.place, { q: String(field ?? ""), page: undefined });
      }}
    >
      <label>
        {t("Filter")}
        <input name="q" type="search" defaultValue={text} key={text} />
      </label>
      <button>{t("Search")}</button>
    </form>
  );
}

function Pages<T>(props: { place: Place; of: Page<T> }): JSX.Element {
  const { page, size, matched } = props.of;
  const first = matched === 0 ? 0 : page * size + 1;
  const last = Math.min((page + 1) * size, matched);
  const go = (to: number): void => {
    location.hash = move(props.place, { page: to });
  };
  const several = page > 0 || matched > size;
  if (matched === 0 && !several) return <></>;
  return (
    <div class="pages">
      {several && <button data-repeats disabled={page === 0} onClick={() => go(page - 1)}>{t("Previous")}</button>}
      <span role="status">{count(first)}–{count(last)} {t("of")} {count(matched)}</span>
      {several && <button data-repeats disabled={last >= matched} onClick={() => go(page + 1)}>{t("Next")}</button>}
    </div>
  );
}

/** A list that the server filters, sorts and pages. more: further parameters. rows: those of an item, if it has several. */
export function List<T>(props: { name: string; call: string; place: Place; columns: Column<T>[]; none?: string; more?: Parameters; rows?: (item: T) => T[] }): JSX.Element {
  const { given } = props.place;
  const answer = useAnswer<Page<T>>(props.call, { ...props.more, q: given.get("q") ?? "", sort: given.get("sort") ?? "", page: given.get("page") ?? "" });
  return (
    <>
      <Filter place={props.place} />
      <Loaded answer={answer}>
        {(list) => (
          <>
            <Table cards name={props.name} items={props.rows ? list.items.flatMap(props.rows) : list.items} columns={props.columns} place={props.place} none={given.get("q") ? t("No name matches") : props.none} />
            <Pages place={props.place} of={list} />
          </>
        )}
      </Loaded>
    </>
  );
}

/** Offers the topics that have these letters in their names. */
export function TopicInput(props: { value: string }): JSX.Element {
  const [typed, setTyped] = useState(props.value);
  const found = useAnswer<Page<{ name: string }>>("topics", { q: typed }, 0, true).value;
  return (
    <>
      <input name="topic" defaultValue={props.value} list="topics" autocomplete="off" required pattern={".*\\S.*"} onInput={(event) => setTyped(event.currentTarget.value.trim())} />
      <datalist id="topics">{found?.items.map(({ name }) => <option value={name} />)}</datalist>
    </>
  );
}
