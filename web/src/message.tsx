/** A message: collapsed to a line, expanded with body, properties and trace. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { get, type Group, type Message, type Messages, type Topic, type Trace, type Where } from "./api";
import { Body, PlainBody, preview } from "./body";
import { Form } from "./change";
import { bytes, count, time } from "./format";
import { Errors, link, Loaded, Table, useAnswer } from "./parts";
import { heldBy, t } from "./words";

/** Tells the messages of a list apart. Those of a batch can share their offset id. */
export function placeOf(m: Message): string {
  return `${m.offsetId} ${m.queue} ${m.offset}`;
}

const FAILURE = "__FAILURE_REASON";
const words = { sent: "Sent", consumed: "Consumed", ended: "Transaction ended" };

/** The trace of a message as a timeline. */
function Way(props: { id: string }): JSX.Element {
  const answer = useAnswer<Trace>("trace", { id: props.id }, 0);
  return (
    <Loaded answer={answer}>
      {({ events }) =>
        events.length === 0 ? <p class="soft">{t("No trace for this message")}</p> : (
          <ol class="way">
            {events.map((e) => (
              <li class={e.result === "failed" ? "failed" : undefined}>
                <strong>{t(words[e.what])}</strong> {e.group} · {e.client}
                <br />
                <span class="soft">
                  {time(e.time)} · +{count(Math.max(0, e.time - (events[0]?.time ?? e.time)))} ms
                  {e.took !== undefined && ` · ${t("took")} ${count(e.took)} ms`} · {t(e.result ?? "no result yet")}
                </span>
              </li>
            ))}
          </ol>
        )
      }
    </Loaded>
  );
}

const states = {
  unread: "Not fetched yet",
  inQueueNotRead: "In a queue that consumers do not read",
  inWork: "In flight",
  consumed: "Consumed",
  skipped: "Skipped by its filter",
  beforeStart: "Before the group's first message",
  discarded: "Discarded",
  waitsForRetry: "Waiting for a retry",
  deadLetter: "Dead letter",
  broadcast: "Each consumer has its own offset",
  otherLane: "In another lane",
  unknown: "Unknown",
};

function stateOf(g: Where["messages"][number]["groups"][number]): string {
  if (g.blockedBy !== undefined) return g.blocks === true ? t("Holds up its queue") : `${t("Behind a message that holds up its queue")}: ${g.blockedBy}`;
  const more = g.heldBy ? heldBy(g.heldBy) : g.detail ? t(g.detail) : g.lane;
  return t(states[g.state]) + (more ? `: ${more}` : "");
}

/** What each group has done with the message. */
function Groups(props: { message: Message }): JSX.Element {
  const answer = useAnswer<Where>("where", { topic: props.message.topic, id: props.message.id ?? props.message.offsetId }, 0);
  return (
    <Loaded answer={answer}>
      {({ messages }) => (
        <Table
          name={t("Consumer groups")}
          items={messages[0]?.groups ?? []}
          columns={[
            { title: t("Consumer group"), cell: (g) => g.group },
            { title: t("State"), cell: (g) => <span class="wrap" title={g.unknown}>{stateOf(g)}{g.unknown !== undefined && g.state !== "unknown" && ` (${t("not certain")})`}</span> },
            { title: t("Attempts"), cell: (g) => `${g.mayBeMore === true ? "≥ " : ""}${count(g.attempts)}` },
            { title: t("Last failure"), cell: (g) => <bdi class="wrap">{g.failure ?? ""}</bdi> },
            { title: t("Time"), cell: (g) => (g.time === undefined ? "" : time(g.time)) },
            { title: t("Client"), cell: (g) => g.client ?? "" },
          ]}
        />
      )}
    </Loaded>
  );
}

/** Delivers the message to a client of the group. */
function Hand(props: { message: Message; group: string }): JSX.Element {
  const answer = useAnswer<Group>("group", { name: props.group }, 0);
  return (
    <Loaded answer={answer}>
      {({ clients }) =>
        clients.length === 0 ? <p class="note">{t("No client of this group is connected")}</p> : (
          <Form<{ result: string; remark?: string; took: number }>
            title={t("Consume again")}
            call="message/consume"
            fixed={{ topic: props.message.topic, id: props.message.offsetId, group: props.group }}
            fields={[{ name: "client", title: t("Client"), choices: clients.map((c) => c.id) }]}
            done={(said) => `${said.result} · ${count(said.took)} ms ${said.remark ?? ""}`}
          />
        )
      }
    </Loaded>
  );
}

function Again(props: { message: Message }): JSX.Element {
  const topic = useAnswer<Topic>("topic", { name: props.message.topic }, 0);
  const [group, setGroup] = useState("");
  return (
    <Loaded answer={topic}>
      {({ groups }) => (
        <>
          <label>
            {t("Consumer group")}
            <select onChange={(event) => setGroup(event.currentTarget.value)}>
              <option value="">–</option>
              {groups.map((g) => <option value={g}>{g}</option>)}
            </select>
          </label>
          {group !== "" && <Hand key={group} message={props.message} group={group} />}
        </>
      )}
    </Loaded>
  );
}

/** Loads its content only when opened. */
function Folded(props: { title: string; children: () => ComponentChildren }): JSX.Element {
  const [open, setOpen] = useState(false);
  return (
    <details onToggle={(event) => { event.stopPropagation(); setOpen(event.currentTarget.open); }}>
      <summary>{props.title}</summary>
      <div>{open && props.children()}</div>
    </details>
  );
}

function Details(props: { message: Message; children?: ComponentChildren }): JSX.Element {
  const [whole, setWhole] = useState<Message | undefined>();
  const m = whole ?? props.message;
  const load = async (): Promise<void> => {
    const found = await get<Messages>("messages", { topic: m.topic, whole: 1, ...(m.offset < 0 ? { id: m.offsetId } : { broker: m.broker, queue: m.queue, offset: m.offset, size: 1 }) });
    setWhole(found.items.find((one) => m.offset < 0 || one.offset === m.offset));
  };
  return (
    <div>
      <section>
        <h2>{t("Body")} <span class="soft">{bytes(m.size)}</span></h2>
        {m.cut === true && <p class="note">{t("Only the beginning is shown")} <button onClick={() => void load()}>{t("Load all")}</button></p>}
        <Body message={m} />
      </section>
      {props.children}
      <section>
        <h2>{t("Properties")}</h2>
        <Table
          name={`${t("Properties")} ${m.offsetId}`}
          items={[[t("Message id"), m.id ?? m.offsetId], ...Object.entries(m.properties).filter(([name]) => name !== "UNIQ_KEY"), [t("Sent from"), m.from], [t("Sent at"), time(m.born)], [t("Attempts"), count(m.attempts)]]}
          columns={[
            { title: t("Name"), cell: ([name]) => name },
            { title: t("Value"), cell: ([, value]) => <span class="wrap">{value}</span> },
          ]}
        />
      </section>
      {!m.topic.startsWith("%") && <Folded title={t("Consumer groups")}>{() => <Groups message={m} />}</Folded>}
      <Folded title={t("Trace")}>{() => <Way id={m.id ?? m.offsetId} />}</Folded>
      {!m.topic.startsWith("%") && <Folded title={t("Consume again")}>{() => <Again message={m} />}</Folded>}
    </div>
  );
}

function KeyAndTag(props: { message: Message }): JSX.Element {
  const m = props.message;
  return (
    <>
      {m.properties["KEYS"] !== undefined && <span class="cut"><span class="soft">{t("Key")}:</span> <bdi>{m.properties["KEYS"]}</bdi></span>}
      {m.properties["TAGS"] !== undefined && <span class="cut"><span class="soft">{t("Tag")}:</span> <bdi>{m.properties["TAGS"]}</bdi></span>}
    </>
  );
}

const LATEST = 3;

/** The newest messages of a topic, with their bodies. Nothing for a user who may not read them. */
export function Latest(props: { topic: string }): JSX.Element | null {
  const { topic } = props;
  const answer = useAnswer<Messages>("messages", { topic, size: LATEST }, 15_000);
  if (answer.forbidden || answer.value?.forbidden) return null;
  return (
    <>
      <h2>{t("Latest messages")}</h2>
      <Loaded answer={answer}>
        {(found) => (
          <>
            {found.items.length === 0 && <p class="soft">{found.errors?.[0] ?? t("No messages found")}</p>}
            {found.items.length > 0 && <Errors of={found} />}
            <ul class="latest">
              {found.items.map((m) => (
                <li key={placeOf(m)}>
                  <p><a href={link("messages", { topic, broker: m.broker, queue: m.queue, offset: m.offset, size: 1 })}>{time(m.stored)}</a><KeyAndTag message={m} /></p>
                  <PlainBody message={m} />
                </li>
              ))}
            </ul>
          </>
        )}
      </Loaded>
    </>
  );
}

export function One(props: { message: Message; open?: boolean; note?: ComponentChildren; children?: ComponentChildren }): JSX.Element {
  const m = props.message;
  const [open, setOpen] = useState(props.open ?? false);
  return (
    <details class="message" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <span>{time(m.stored)}</span>
        <KeyAndTag message={m} />
        {m.topic.startsWith("%DLQ%") && m.attempts > 0 && <span><span class="soft">{t("Attempts")}:</span> {count(m.attempts)}</span>}
        <span class="size">{bytes(m.size)}{m.text === undefined && ` · ${t("binary")}`}</span>
        <span class="soft">{m.broker} · {m.offset < 0 ? t("Not in its queue yet") : `${t("Queue")} ${m.queue} · ${t("Offset")} ${count(m.offset)}`}</span>
        {m.properties[FAILURE] !== undefined && <span class="reason"><span class="soft">{t("Last failure")}:</span> <bdi>{m.properties[FAILURE]}</bdi></span>}
        {!open && <span class="snippet letters">{preview(m)}</span>}
        {props.note}
      </summary>
      {open && <Details message={m}>{props.children}</Details>}
    </details>
  );
}
