import type { JSX } from "preact";
import type { Effect, Page, Parameters, Topic, TopicItem } from "../api";
import { Change, type Field } from "../change";
import { concerns } from "../events";
import { count, permission, permissions, rate, time } from "../format";
import { FlowPicture } from "../flow";
import { History, type Wanted } from "../history";
import { Latest } from "../message";
import { link, List, Loaded, Name, Table, useAnswer, type Column, type Place } from "../parts";
import { growth, RetentionChange, RetentionFacts, RetentionText, size } from "../retention";
import { useMay } from "../rights";
import { seesCluster } from "../session";
import { Badges, Pause } from "../settings";
import { t } from "../words";

const orderedField = (checked = false): Field => ({ name: "ordered", title: t("Ordered: each key keeps its queue"), checked });

function mainColumns(): Column<TopicItem>[] {
  return [
    { title: t("Name"), sort: "name", cell: (i) => <><a href={link("topic", { name: i.name })}><Name text={i.name} /></a><Badges of={i} /></> },
    { title: t("Messages"), number: true, sort: "messages", cell: (i) => i.error ?? count(i.messages) },
    { title: t("Size"), number: true, sort: "bytes", cell: (i) => size(i.bytes) },
    { title: t("Last hour"), number: true, sort: "bytesLastHour", cell: (i) => growth(i.bytesLastHour) },
    { title: t("In/s"), number: true, sort: "in", cell: (i) => rate(i.in) },
  ];
}

export function Topics(props: { place: Place }): JSX.Element {
  return (
    <>
      <h1>{t("Topics")}</h1>
      <Change<{ name: string }>
        title={t("New topic")}
        call="topic/create"
        fields={[
          { name: "name", title: t("Name"), needed: true },
          { name: "queues", title: t("Queues"), number: true, value: "8" },
          { name: "type", title: t("Type"), choices: ["NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "MIXED"] },
          orderedField(),
        ]}
        done={(made) => <>{t("Created topic")} <a href={link("topic", { name: made.name })}>{made.name}</a></>}
      />
      <List<TopicItem>
        name={t("Topics")}
        call="topics"
        place={props.place}
        none={t("No topics yet. Producers create theirs with their first message")}
        columns={[
          ...mainColumns(),
          { title: t("Queues"), number: true, sort: "queues", cell: (i) => count(i.queues) },
          { title: t("Retention"), cell: (i) => <RetentionText of={i} /> },
          { title: t("Permission"), cell: (i) => (i.perm === undefined ? "–" : permission(i.perm)) },
          { title: t("Type"), cell: (i) => i.type ?? "NORMAL" },
          { title: t("Last message"), sort: "updated", cell: (i) => time(i.updated) },
        ]}
      />
    </>
  );
}

const BUSIEST = 10;

/** The busiest topics, for the overview of a team. */
export function BusiestTopics(): JSX.Element {
  const answer = useAnswer<Page<TopicItem>>("topics", { sort: "-in", size: BUSIEST });
  return <Loaded answer={answer}>{({ items }) => <Table name={t("Topics")} items={items} columns={mainColumns()} />}</Loaded>;
}

/** Reads lines such as "colour=red". The server refuses a name without a value. */
function readProperties(lines: Parameters[string]): Record<string, string> | undefined {
  if (lines === undefined) return undefined;
  const pairs = String(lines).split("\n").filter((line) => line.trim() !== "").map((line) => line.split("="));
  return Object.fromEntries(pairs.map(([name = "", ...value]) => [name.trim(), value.join("=").trim()]));
}

/** Sends only what was edited: brokers may differ in the rest, and making them equal could move keys. */
function TopicChange(props: { topic: Topic }): JSX.Element {
  const { name, routes, ordered = false } = props.topic;
  const queues = [...new Set(routes.map((r) => r.writeQueues))];
  const settled = queues.length === 1 && routes.every((r) => r.readQueues >= r.writeQueues); // otherwise each number is a change
  const now = { writeQueues: settled ? String(queues[0]) : undefined, perm: String(routes.length === 0 ? 6 : routes.reduce((all, r) => all | r.perm, 0) & 6), ordered };
  return (
    <Change<Effect>
      title={t("Change topic")}
      call="topic/change"
      fixed={{ name }}
      fields={[
        { name: "writeQueues", title: t("Queues"), number: true, value: now.writeQueues, example: queues.join(", ") },
        { name: "perm", title: t("Permission"), value: now.perm, choices: Object.entries(permissions).sort().reverse().map(([n, text]) => [n, t(text)]) },
        orderedField(ordered),
      ]}
      prepare={(given) => Object.fromEntries(Object.entries(given).filter(([key, value]) => value !== (now as Parameters)[key]))}
      preview
      steps
      done={() => t("Changed")}
    />
  );
}

/** One form per change, filled with the current values. An ordered topic cannot be paused: producers keep sending to its pinned queues. */
function Changes(props: { topic: Topic }): JSX.Element {
  const { name, paused, ordered } = props.topic;
  return (
    <div class="changes">
      <Change<{ status: string; id: string }>
        title={t("Send a message")}
        call="message/send"
        fixed={{ topic: name, existing: true }}
        fields={[
          { name: "body", title: t("Body"), long: true, needed: true },
          { name: "tag", title: t("Tag") },
          { name: "key", title: t("Key") },
          { name: "order", title: t("Sharding key") },
          { name: "delay", title: t("Delay"), example: "30s, 5m, 2h" },
          { name: "properties", title: t("Properties"), long: true, example: "colour=red\nweight=5" },
        ]}
        prepare={(given) => ({ ...given, properties: readProperties(given["properties"]) })}
        done={(sent) => <>{sent.status} <a href={link("messages", { topic: name, id: sent.id })}>{sent.id}</a></>}
      />
      <TopicChange topic={props.topic} />
      {(paused || !ordered) && <Pause call="topic/change" name={name} paused={paused} about={t("Sends are refused, and consumers go on. Running producers notice it within about 30 seconds")} />}
      <RetentionChange topic={props.topic} />
      <Change<Effect>
        title={t("Purge messages")}
        call="topic/purge"
        fields={[
          { name: "all", title: t("Messages"), choices: [["false", t("Those stored before this time")], ["true", t("All")]] },
          { name: "time", title: t("Time"), time: true },
        ]}
        prepare={(given) => ({ name, before: given["all"] === "true" ? undefined : new Date(String(given["time"])).getTime() })}
        preview
        danger
        typed={name}
        done={(effect) => `${t("Messages deleted")}: ${count(effect.messages)}`}
      />
      <Change<Effect>
        title={t("Delete topic")}
        call="topic/delete"
        fixed={{ name }}
        fields={[]}
        preview
        danger
        typed={name}
        done={() => <>{t("Deleted")} · <a href={link("trash")}>{t("Trash")}</a></>}
      />
    </div>
  );
}

const wanted: Wanted = [["topic.in", "Messages in", "perSecond"], ["topic.out", "Fetched", "perSecond"]];

function Gone(props: { name: string }): JSX.Element {
  const mayRestore = useMay("trash/restore");
  return (
    <>
      {t("This topic does not exist, or none of its brokers is running")}
      {seesCluster() && <> · <a href={link("discards", { topic: props.name })}>{t("Discards")}</a></>}
      {mayRestore && <> · <a href={link("trash")}>{t("Trash")}</a></>}
    </>
  );
}

export function TopicPage(props: { name: string }): JSX.Element {
  const answer = useAnswer<Topic>("topic", { name: props.name });
  return (
    <>
      <p><a href={link("topics")}>{t("Back to list")}</a></p>
      <h1><Name text={props.name} /><Badges of={answer.value} /></h1>
      <Loaded answer={answer} missing={<Gone name={props.name} />}>
        {(topic) => (
          <>
            <p class="links">
              <a href={link("messages", { topic: topic.name })}>{t("All messages")}</a>
              <a href={link("tail", { topic: topic.name })}>{t("Live messages")}</a>
              <a href={link("discards", { topic: topic.name })}>{t("Discards")}</a>
            </p>
            <RetentionFacts topic={topic} />
            <Changes topic={topic} />
            <Latest topic={topic.name} />
            <History wanted={wanted} subject={topic.name} concerns={(event) => concerns(event, [topic.name, ...topic.groups], topic.routes.map((r) => r.broker))} />
            <h2>{t("Producers and consumers")}</h2>
            <FlowPicture topic={topic.name} />
            <h2>{t("Routes")}</h2>
            <Table
              name={t("Routes")}
              items={topic.routes}
              columns={[
                { title: t("Broker"), cell: (r) => <a href={link("broker", { name: r.broker })}><Name text={r.broker} /></a> },
                { title: t("Address"), cell: (r) => r.addresses.join(", ") },
                { title: t("Write queues"), number: true, cell: (r) => count(r.writeQueues) },
                { title: t("Read queues"), number: true, cell: (r) => count(r.readQueues) },
                { title: t("Permission"), cell: (r) => (r.error === undefined ? permission(r.perm) : <span class="bad wrap">{r.error}</span>) },
              ]}
            />
            <h2>{t("Queues")}</h2>
            <Table
              name={t("Queues")}
              items={topic.queues}
              columns={[
                { title: t("Broker"), by: (q) => q.broker, cell: (q) => q.broker },
                { title: t("Queue"), number: true, by: (q) => q.id, cell: (q) => q.id },
                { title: t("Messages"), number: true, by: (q) => q.end - q.begin, cell: (q) => <a href={link("messages", { topic: topic.name, broker: q.broker, queue: q.id, offset: q.begin })}>{count(q.end - q.begin)}</a> },
                { title: t("Start offset"), number: true, cell: (q) => count(q.begin) },
                { title: t("End offset"), number: true, cell: (q) => count(q.end) },
                { title: t("Last message"), by: (q) => q.updated, cell: (q) => time(q.updated) },
              ]}
            />
          </>
        )}
      </Loaded>
    </>
  );
}
