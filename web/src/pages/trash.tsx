/** What was deleted and can still be restored. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Restored, Trash, TrashItem } from "../api";
import { Dialog, Form } from "../change";
import { count, time } from "../format";
import { grouped, link, Loaded, Name, sum, Table, useAnswer } from "../parts";
import { t } from "../words";

const AGAIN_MS = 15_000;

/** later: how often the topic was deleted again on that broker. */
type Located = TrashItem & { where: string; later: number };
type Row = [Located, ...Located[]];

/** The deletion of a topic is one row for all masters, as replicas follow them. Other items belong to the broker that has them. */
function rows(trash: Trash): Row[] {
  const all = trash.brokers.flatMap(({ name, address, master, items = [] }) =>
    items.flatMap((item, i): Located[] => {
      if (item.kind !== "topic") return [{ ...item, where: `${name} (${address})`, later: 0 }];
      return master ? [{ ...item, where: name, later: items.slice(i + 1).filter((other) => other.topic === item.topic).length }] : [];
    }));
  return grouped(all, (i) => (i.kind === "topic" ? `${i.later} ${i.topic}` : `${i.id} ${i.where}`)).sort(([a], [b]) => b.time - a.time);
}

const kinds: Record<string, string> = { cut: "Messages cut off the end of a log", replica: "Data of a replica that started over" };

function titleOf([item]: Row): string {
  return item.kind === "topic" ? item.topic ?? "" : t(kinds[item.kind] ?? item.id);
}

function obstacleOf(row: Row): string | undefined {
  return row.find((item) => item.obstacle)?.obstacle;
}

function Outcome(props: { of: Restored; topic?: string }): JSX.Element {
  const { brokers } = props.of;
  const missing = sum(brokers, (b) => b.missing);
  const unpinned = brokers.find((b) => b.unpinned !== undefined)?.unpinned;
  return (
    <>
      {t("Messages restored")}: {count(sum(brokers, (b) => b.messages))}
      {props.topic && <> · <a href={link("topic", { name: props.topic })}>{props.topic}</a></>}
      {missing > 0 && <span class="bad"> · {t("Messages that are not back")}: {count(missing)}</span>}
      {brokers.some((b) => b.unconfigured) && <span class="bad"> · {t("Its settings are not known: create the topic again")}</span>}
      {unpinned !== undefined && <span class="bad"> · {t("Its queues are not pinned everywhere")}: {unpinned}</span>}
    </>
  );
}

/** A topic that cannot come back under its name can still be copied. */
function Restore(props: { row: Row }): JSX.Element {
  const [{ id, kind, topic }] = props.row;
  const obstacle = obstacleOf(props.row);
  if (kind !== "topic") {
    return <Form<Restored> title={t("Restore")} about={t("The messages are stored again. Consumers may get some of them twice")} call="trash/restore" fixed={{ id }} fields={[]} done={(r) => <Outcome of={r} />} />;
  }
  return (
    <Form<Restored>
      title={t(obstacle === undefined ? "Restore" : "Restore as a copy")}
      about={obstacle === undefined ? t("The topic comes back with its messages, and its groups continue where they were") : `${t("It cannot come back under its name")}: ${t(obstacle)}`}
      call="trash/restore"
      fixed={{ topic }}
      fields={obstacle === undefined ? [] : [{ name: "as", title: t("Name of the new topic"), value: `${topic}-old`, needed: true }]}
      done={(r) => <Outcome of={r} topic={obstacle === undefined ? topic : undefined} />}
    />
  );
}

export function TrashPage(): JSX.Element {
  const answer = useAnswer<Trash>("trash", {}, AGAIN_MS);
  const [chosen, choose] = useState<Row | undefined>();
  const action = (row: Row): JSX.Element | string => {
    const [{ kind, later }] = row;
    if (later > 0) return t("An earlier deletion");
    if (kind !== "topic" && kind !== "cut") return obstacleOf(row) ?? "–";
    return <button aria-label={`${t("Restore")} ${titleOf(row)}`} onClick={() => choose(row)}>{t("Restore")} …</button>;
  };
  return (
    <>
      <h1>{t("Trash")}</h1>
      <p class="soft">{t("Deleted topics, and messages that were cut off a log, can be restored for a while")}</p>
      <Loaded answer={answer}>
        {(trash) => {
          const older = sum(trash.brokers.filter((b) => b.master), (b) => b.older);
          return (
            <>
              {trash.brokers.filter((b) => b.error !== undefined).map((b) => <p class="note">{b.name} ({b.address}): {b.error}</p>)}
              <Table
                cards
                name={t("Trash")}
                none={t("The trash is empty")}
                items={rows(trash)}
                columns={[
                  { title: t("Name"), by: titleOf, cell: (row) => <Name text={titleOf(row)} /> },
                  { title: t("Brokers"), cell: (row) => <span class="wrap">{row.map((item) => item.where).join(", ")}</span> },
                  { title: t("Deleted at"), by: ([item]) => item.time, cell: ([item]) => time(item.time) },
                  { title: t("Kept until"), cell: (row) => time(Math.min(...row.map((item) => item.until))) },
                  { title: t("Actions"), cell: action },
                ]}
              />
              {older > 0 && <p class="soft">{t("Older items, which crocket admin listTrash shows")}: {count(older)}</p>}
            </>
          );
        }}
      </Loaded>
      {chosen !== undefined && <Dialog title={titleOf(chosen)} close={() => choose(undefined)}><Restore row={chosen} /></Dialog>}
    </>
  );
}
