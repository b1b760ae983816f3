/** The discard journals: which messages were not delivered, and why. */
import type { JSX } from "preact";
import type { Discard, Discards } from "../api";
import { count, time } from "../format";
import { grouped, link, Loaded, Name, sum, Table, useAnswer, type Column } from "../parts";
import { seesCluster } from "../session";
import { t } from "../words";

const AGAIN_MS = 15_000;

const reasons: Record<string, string> = {
  expired: "Expired",
  deleted: "Deleted by an operator",
  skipped: "Skipped by an operator",
  damaged: "Damaged",
  forced: "Deleted early",
  given_up: "No producer decided the transaction",
  refused: "Refused by the store when due",
  late_commit: "Committed after a rollback",
};

const states = { open: "–", acknowledged: "Seen by an operator", recovered: "Delivered after all" };

type Located = Discard & { broker: string };
type Row = [Located, ...Located[]];

/** Queues and brokers have records of their own. Those of the same topic, group and reason are one row. */
function rows(answer: Discards): Row[] {
  const all = answer.brokers.flatMap((b) => (b.records ?? []).map((record) => ({ ...record, broker: b.name })));
  all.sort((a, b) => Number(b.finding) - Number(a.finding) || b.time - a.time);
  return grouped(all, (r) => JSON.stringify([r.topic, r.group, r.reason, r.state, r.finding || r.detail]));
}

function Subject(props: { page: string; name?: string }): JSX.Element {
  const { page, name } = props;
  return name ? <a href={link(page, { name })}><Name text={name} /></a> : <span class="soft">{t("any")}</span>;
}

function Reason(props: { records: Row }): JSX.Element {
  const [{ reason, detail, finding }] = props.records;
  return (
    <details class="wrap">
      <summary>{t(reasons[reason] ?? reason)}{detail && !finding && `: ${t(detail)}`}</summary>
      {props.records.map((r) => <p>{time(r.time)} · {r.broker} · {r.text}</p>)}
    </details>
  );
}

function Journal(props: { of: Discards }): JSX.Element {
  const { brokers } = props.of;
  const all = rows(props.of);
  const state: Column<Row> = { title: t("State"), cell: ([r]) => (r.finding ? <span class="bad">{t("Lost")}</span> : t(states[r.state])) };
  const older = sum(brokers, (b) => b.older);
  return (
    <>
      {brokers.filter((b) => b.error !== undefined).map((b) => <p class="note">{b.name}: {b.error}</p>)}
      {all.some(([r]) => r.finding) && <p class="alarm">{t("Findings stay until you run crocket admin acknowledgeDiscards")}</p>}
      <Table
        cards
        name={t("Discards")}
        none={t("No discard is recorded so far")}
        items={all}
        columns={[
          { title: t("Topic"), by: ([r]) => r.topic, cell: ([r]) => <Subject page="topic" name={r.topic} /> },
          { title: t("Consumer group"), by: ([r]) => r.group, cell: ([r]) => <Subject page="group" name={r.group} /> },
          { title: t("Messages"), number: true, by: (records) => sum(records, (r) => r.count), cell: (records) => (records.some((r) => r.count > 0) ? count(sum(records, (r) => r.count)) : t("unknown")) },
          ...(all.some(([r]) => r.finding || r.state !== "open") ? [state] : []),
          { title: t("Reason"), cell: (records) => <Reason records={records} /> },
          { title: t("Last time"), by: ([r]) => r.time, cell: ([r]) => time(r.time) },
        ]}
      />
      {older > 0 && <p class="soft">{t("Older records, which crocket admin listDiscards shows")}: {count(older)}</p>}
    </>
  );
}

export function DiscardsPage(props: { topic: string; group: string }): JSX.Element {
  const { topic, group } = props;
  const answer = useAnswer<Discards>("discards", { topic, group }, AGAIN_MS);
  return (
    <>
      {topic + group !== "" && seesCluster() && <p><a href={link("discards")}>{t("All discards")}</a></p>}
      <h1>{t("Discards")}{topic && <> · <Subject page="topic" name={topic} /></>}{group && <> · <Subject page="group" name={group} /></>}</h1>
      <p class="soft">{t("Messages that brokers have passed without delivering them, and why")}</p>
      <p class="soft">{t("Messages that expire unread are listed when their group reads on. Until then the group's page counts them")}</p>
      <Loaded answer={answer}>{(value) => <Journal of={value} />}</Loaded>
    </>
  );
}
