/** Dead letters of a group: view, edit and resend them. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { post, type GroupItem, type Message, type Messages, type Page, type Resent } from "../api";
import { Form, mayChange } from "../change";
import { count } from "../format";
import { older, One } from "../message";
import { Errors, link, Loaded, Name, Table, useAnswer } from "../parts";
import { t } from "../words";

const SHOWN = 200;

interface Result {
  text: string;
  bad: boolean;
}

/** A text area turns every line end into LF, so that is no edit. */
function isEdited(body: unknown, m: Message): boolean {
  const lines = (text: string): string => text.replace(/\r\n?/g, "\n");
  return typeof body === "string" && lines(body) !== lines(m.text ?? "");
}

function Letters(props: { group: string; items: Message[] }): JSX.Element {
  const [results, setResults] = useState<Record<string, Result>>({});
  const runs = useAnswer<Resent>("dead-letter/resent", { group: props.group }).value?.items ?? [];
  const isResent = (m: Message): boolean =>
    results[m.offsetId]?.bad === false || runs.some((r) => r.broker === m.broker && r.queue === m.queue && r.from <= m.offset && m.offset < r.to);
  const waiting = props.items.filter((m) => !isResent(m));
  const [busy, setBusy] = useState(false);
  const [asked, setAsked] = useState(false);
  const row = useRef<HTMLParagraphElement>(null);
  const yes = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => yes.current?.focus(), [asked]);
  const close = (): void => {
    row.current?.focus(); // the button that was pressed goes
    setAsked(false);
  };
  const note = (id: string, result: Result): void => setResults((all) => ({ ...all, [id]: result }));
  const all = async (): Promise<void> => {
    setBusy(true);
    close();
    for (const m of [...waiting].reverse()) { // the oldest first
      try {
        await post("dead-letter/resend", { group: props.group, id: m.id, once: true });
        note(m.offsetId, { text: t("Resent"), bad: false });
      } catch (error) {
        note(m.offsetId, { text: (error as Error).message, bad: true });
      }
    }
    setBusy(false);
  };
  const done = Object.values(results);
  return (
    <>
      <p class="choices" ref={row} tabIndex={-1}>
        {mayChange() && !asked && <button disabled={busy || waiting.length === 0} onClick={() => setAsked(true)}>{t("Resend all shown")}: {count(waiting.length)} …</button>}
        {asked && (
          <>
            <span>{t("The group gets these messages again")}: {count(waiting.length)}</span>
            <button class="main" ref={yes} onClick={() => void all()}>{t("Resend all shown")}</button>
            <button onClick={close}>{t("Back")}</button>
          </>
        )}
        {done.length > 0 && <span role="status">{count(done.filter((r) => !r.bad).length)} {t("resent")}, {count(done.filter((r) => r.bad).length)} {t("failed")}{busy && " …"}</span>}
      </p>
      {props.items.map((m) => {
        const again = isResent(m);
        const result = again ? { text: t("Resent"), bad: false } : results[m.offsetId];
        return (
          <One key={m.offsetId} message={m} open={props.items.length === 1} note={result && <span class={result.bad ? "bad" : "good"}>{result.text}</span>}>
            <section>
              <h2>{t("Resend to the group")}</h2>
              <Form
                title={again ? t("Resend once more") : t("Resend to the group")}
                about={again ? t("This dead letter has been resent. The group would get it another time") : undefined}
                call="dead-letter/resend"
                fields={m.text !== undefined && m.cut !== true ? [{ name: "body", title: t("Body"), long: true, value: m.text }] : []}
                prepare={(given) => ({ group: props.group, id: m.id, once: !again, body: isEdited(given["body"], m) ? given["body"] : undefined })}
                done={() => t("Resent")}
              />
            </section>
          </One>
        );
      })}
    </>
  );
}

/** Groups with dead letters. */
function Having(): JSX.Element {
  const answer = useAnswer<Page<GroupItem>>("groups", { sort: "-dead", size: SHOWN });
  return (
    <Loaded answer={answer}>
      {({ items }) => (
        <Table
          name={t("Groups")}
          none={t("No group has dead letters")}
          items={items.filter((g) => g.dead > 0 || g.deadUnknown === true)}
          columns={[
            { title: t("Consumer group"), by: (g) => g.name, cell: (g) => <a href={link("dead", { group: g.name })}><Name text={g.name} /></a> },
            { title: t("Dead letters"), number: true, by: (g) => g.dead, cell: (g) => (g.deadUnknown ? "–" : count(g.dead)) },
          ]}
        />
      )}
    </Loaded>
  );
}

function Of(props: { group: string; to: string }): JSX.Element {
  const answer = useAnswer<Messages>("messages", { topic: `%DLQ%${props.group}`, size: SHOWN, to: props.to }, 0);
  return (
    <Loaded answer={answer}>
      {({ items, errors = [], forbidden }) => (
        <>
          <Errors of={{ errors, forbidden }} />
          {items.length === 0 ? errors.length === 0 && <p class="soft">{t("This group has no dead letters")}</p> : <Letters group={props.group} items={items} />}
          {items.length === SHOWN && <p><a href={link("dead", { group: props.group, to: older(items) })}>{t("More messages")}</a></p>}
        </>
      )}
    </Loaded>
  );
}

export function DeadLetters(props: { group: string; to: string }): JSX.Element {
  return (
    <>
      {props.group !== "" && <p><a href={link("dead")}>{t("Back to list")}</a></p>}
      <h1>{t("Dead letters")}{props.group !== "" && <> · <a href={link("group", { name: props.group })}>{props.group}</a></>}</h1>
      {props.group === "" ? <Having /> : <Of key={props.to} group={props.group} to={props.to} />}
    </>
  );
}
