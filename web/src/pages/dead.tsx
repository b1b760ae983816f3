/** Dead letters of a group: view, edit and resend them. */
import type { JSX } from "preact";
import type { GroupItem, Message, Messages, Page, Resent } from "../api";
import { Form } from "../change";
import { count } from "../format";
import { One, placeOf } from "../message";
import { Errors, link, Loaded, Name, Table, useAnswer } from "../parts";
import { useMay } from "../rights";
import { t } from "../words";
import { ByReason } from "./dead_reasons";

const SHOWN = 200;

/** A text area turns every line end into LF, so that is no edit. */
function isEdited(body: unknown, m: Message): boolean {
  const lines = (text: string): string => text.replace(/\r\n?/g, "\n");
  return typeof body === "string" && lines(body) !== lines(m.text ?? "");
}

function Letters(props: { group: string; items: Message[] }): JSX.Element {
  const runs = useAnswer<Resent>("dead-letter/resent", { group: props.group }).value?.items ?? [];
  const mayResend = useMay("dead-letter/resend");
  return (
    <>
      <h2>{t("Messages")}</h2>
      {props.items.map((m) => {
        const again = runs.some((r) => r.broker === m.broker && r.queue === m.queue && r.from <= m.offset && m.offset < r.to);
        return (
          <One key={placeOf(m)} message={m} open={props.items.length === 1} note={again ? <span class="good">{t("Resent or dropped")}</span> : undefined}>
            <section hidden={!mayResend}>
              <h2>{t("Resend to the group")}</h2>
              {m.cut === true && <p class="soft">{t("A body of more than 64 KiB cannot be edited here. It is resent unchanged")}</p>}
              {m.cut !== true && m.text === undefined && <p class="soft">{t("A binary body cannot be edited here. It is resent unchanged")}</p>}
              <Form
                title={again ? t("Resend once more") : t("Resend to the group")}
                about={again ? t("This dead letter has been resent or dropped. The group would get it another time. An edit went only to the group, and is not shown here") : undefined}
                call="dead-letter/resend"
                fields={m.text !== undefined && m.cut !== true ? [{ name: "body", title: t("Body"), long: true, value: m.text, needed: m.text !== "" }] : []}
                prepare={(given) => ({ group: props.group, id: m.id, broker: m.broker, queue: m.queue, offset: m.offset, once: !again, body: isEdited(given["body"], m) ? given["body"] : undefined })}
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

function Of(props: { group: string; at: string }): JSX.Element {
  const answer = useAnswer<Messages>("messages", { topic: `%DLQ%${props.group}`, size: SHOWN, at: props.at }, 0);
  return (
    <Loaded answer={answer} missing={t("This group has no dead letters")}>
      {({ items, errors = [], forbidden, next }) => (
        <>
          <Errors of={{ errors, forbidden }} />
          {items.length === 0 ? errors.length === 0 && <p class="soft">{t("This group has no dead letters")}</p> : <Letters group={props.group} items={items} />}
          {next !== undefined && <p><a href={link("dead", { group: props.group, at: next })}>{t("More messages")}</a></p>}
        </>
      )}
    </Loaded>
  );
}

export function DeadLetters(props: { group: string; at: string }): JSX.Element {
  return (
    <>
      {props.group !== "" && <p><a href={link("dead")}>{t("Back to list")}</a></p>}
      <h1>{t("Dead letters")}{props.group !== "" && <> · <a href={link("group", { name: props.group })}>{props.group}</a></>}</h1>
      {props.group !== "" && <ByReason group={props.group} />}
      {props.group === "" ? <Having /> : <Of key={props.at} group={props.group} at={props.at} />}
    </>
  );
}
