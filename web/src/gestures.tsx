/** Dialogs that change which brokers carry topics. Each shows what it would do, and changes with what the user chooses. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Carrier, Carriers, Parameters } from "./api";
import { Dialog } from "./change";
import { count, number, share, time } from "./format";
import { preview, start, wayBack, type Consent, type Gesture, type Move } from "./moves";
import { Part, Table } from "./parts";
import { t } from "./words";

const TYPED_MS = 300;
const SHOWN = 50;

export type Chosen =
  | { gesture: "Move"; topic: Carriers }
  | { gesture: "Share"; broker: string; topic?: string }
  | { gesture: "Drain"; broker: string }
  | { gesture: "Change back"; move: Move };

/* ---- the preview ---- */

interface Preview {
  of: string;
  topics?: Carriers[];
  error?: string;
}

/** Asks the server what these requests would do, shortly after the last keystroke. The answer to earlier ones stays until then. */
function usePreview(call: string, requests: Parameters[]): Preview & { current: boolean; passed: string } {
  const wanted = JSON.stringify(requests);
  const [known, setKnown] = useState<Preview>({ of: "" });
  const [passed, setPassed] = useState("");
  useEffect(() => {
    let ended = false;
    const tell = (n: number, total: number): boolean => {
      if (!ended && n < total) setPassed(`${count(n)} / ${count(total)}`);
      return !ended;
    };
    const ask = async (): Promise<void> => {
      let next: Preview;
      try {
        next = { of: wanted, topics: (await preview(call, requests, tell)).topics };
      } catch (error) {
        next = { of: wanted, error: (error as Error).message };
      }
      if (!ended) setKnown(next);
    };
    setPassed("");
    const timer = window.setTimeout(ask, known.of === "" ? 0 : TYPED_MS);
    return () => {
      ended = true;
      window.clearTimeout(timer);
    };
  }, [wanted]);
  return { ...known, current: known.of === wanted, passed };
}

function Then(props: { broker: Carrier | undefined }): JSX.Element {
  const b = props.broker;
  if (b === undefined || (b.queues === 0 && !b.next)) return <>–</>;
  const { part, nextPart = 0 } = b;
  return part === nextPart ? <span class="soft">{share(part)}</span> : <>{number(part)} → <strong>{share(nextPart)}</strong></>;
}

/** The broker takes no more messages of the topic. */
export function Leaving(props: { left: number }): JSX.Element {
  return <span class="leaving">{t("leaving")}{props.left > 0 && ` · ${count(props.left)} ${t("left")}`}</span>;
}

function OneTopic(props: { topic: Carriers }): JSX.Element {
  return (
    <Table
      cards
      name={t("Preview")}
      items={(props.topic.brokers ?? []).filter((b) => b.queues > 0 || (b.next ?? 0) > 0 || b.leaving)}
      columns={[
        { title: t("Broker"), cell: (b) => b.broker },
        { title: t("Before"), cell: (b) => (b.leaving ? <Leaving left={b.left} /> : <Part part={b.part} queues={b.queues} />) },
        { title: t("After"), cell: (b) => (b.leaving ? t("removed when nothing holds it") : <Part part={b.nextPart ?? 0} queues={b.next ?? 0} />) },
      ]}
    />
  );
}

/** The broker that it is about comes first. */
function ManyTopics(props: { topics: Carriers[]; subject: string }): JSX.Element {
  const { topics, subject } = props;
  const all = topics.flatMap((topic) => (topic.brokers ?? []).map((b) => b.broker));
  const names = [...new Set([...all.filter((name) => name === subject), ...all])];
  return (
    <>
      <Table
        name={t("Preview")}
        items={topics.slice(0, SHOWN)}
        columns={[
          { title: t("Topic"), cell: (topic) => topic.topic },
          ...names.map((name) => ({ title: name, cell: (topic: Carriers) => <Then broker={topic.brokers?.find((b) => b.broker === name)} /> })),
        ]}
      />
      {topics.length > SHOWN && <p class="soft">+ {count(topics.length - SHOWN)}</p>}
    </>
  );
}

function Shown(props: { topics: Carriers[]; subject: string }): JSX.Element {
  const moving = props.topics.filter((topic) => !topic.static);
  const fixed = props.topics.filter((topic) => topic.static);
  const stay = moving.flatMap((topic) => topic.brokers ?? []).filter((b) => !b.next).reduce((n, b) => n + b.left, 0);
  return (
    <>
      {moving.length === 0 && <p class="soft">{t("Nothing would change")}</p>}
      {moving.length === 1 && <OneTopic topic={moving[0] as Carriers} />}
      {moving.length > 1 && <ManyTopics topics={moving} subject={props.subject} />}
      <ul class="facts">
        {stay > 0 && <li>{t("Messages that stay until they are consumed")}: <strong>{count(stay)}</strong></li>}
        {fixed.length > 0 && <li>{t("Static topics stay")}: <strong>{fixed.map((topic) => topic.topic).join(", ")}</strong></li>}
      </ul>
    </>
  );
}

/* ---- what the user may give up ---- */

/** Sums up one kind of messages on the brokers that topics leave. */
function kept(topics: Carriers[], kind: "read" | "retained" | "broadcast"): string {
  const parts = topics.flatMap((topic) => topic.brokers ?? []).flatMap((b) => (b.remains !== undefined && b.remains[kind].messages > 0 ? [b.remains[kind]] : []));
  const messages = parts.reduce((n, part) => n + part.messages, 0);
  const ends = parts.length > 0 && parts.every((part) => part.until > 0);
  return ends ? `${count(messages)}, ${t("kept until")} ${time(parts.reduce((last, part) => Math.max(last, part.until), 0))}` : count(messages);
}

function Choices(props: { gesture: Gesture; topics: Carriers[]; consent: Consent; choose: (consent: Consent) => void }): JSX.Element | null {
  const { topics, consent, choose } = props;
  const leaving = topics.flatMap((topic) => topic.brokers ?? []).filter((b) => b.remains !== undefined);
  if (leaving.length === 0 && props.gesture !== "Drain") return null;
  const keyed = topics.filter((topic) => topic.movesKeys).map(({ topic }) => topic);
  const isBroadcast = leaving.some((b) => (b.remains?.broadcast.messages ?? 0) > 0);
  const choice = (name: keyof Consent, text: string): JSX.Element => (
    <label>
      <input type="checkbox" name={name} checked={consent[name]} onChange={() => choose({ ...consent, [name]: !consent[name] })} />
      {text}
    </label>
  );
  return (
    <fieldset>
      <legend>{t("A topic stays on its former broker until its retention ends, unless you give its messages up")}</legend>
      {choice("discardRead", `${t("Give up read messages")} (${kept(topics, "read")})`)}
      {choice("discardRetained", `${t("Also give up dead letters, and what a topic's own retention keeps")} (${kept(topics, "retained")})`)}
      {keyed.length > 0 && <p class="note">{t("New messages can overtake unread ones of their sharding key")}: {keyed.slice(0, SHOWN).join(", ")}</p>}
      {isBroadcast && <p class="note">{t("Broadcasting consumers can miss messages")}: {kept(topics, "broadcast")}</p>}
      {(keyed.length > 0 || isBroadcast) && choice("acceptRisks", t("Accept these risks"))}
    </fieldset>
  );
}

/** The form closes the dialog it is in. */
function Form(props: { gesture: Gesture; subject: string; call: string; requests: Parameters[]; children?: ComponentChildren }): JSX.Element {
  const { gesture, subject, requests } = props;
  const { topics, error, current, passed } = usePreview(props.call, requests);
  const [consent, setConsent] = useState<Consent>({ discardRead: false, discardRetained: false, acceptRisks: false });
  /* A drain without topics still closes the broker. */
  const hasWork = topics !== undefined && (topics.some((topic) => !topic.static) || (gesture === "Drain" && topics.length === 0));
  const isRisky = !consent.acceptRisks && (topics ?? []).some((topic) => topic.movesKeys);
  return (
    <form method="dialog" class="gesture" onSubmit={() => start(gesture, subject, topics ?? [], consent)}>
      {props.children}
      <div aria-busy={!current}>
        {!current && (passed !== "" || topics === undefined) && <p class="soft">{t("loading")} … {passed}</p>}
        {error !== undefined && <p class="alarm" role="alert">{error}</p>}
        {requests.length === 0 ? <p class="soft">{t("Choose a broker")}</p> : topics !== undefined && <Shown topics={topics} subject={subject} />}
      </div>
      {requests.length > 0 && topics !== undefined && <Choices gesture={gesture} topics={topics} consent={consent} choose={setConsent} />}
      <button class="main" disabled={!current || !hasWork || isRisky}>{t(gesture)}</button>
    </form>
  );
}

/* ---- the gestures ---- */

function MoveTopic(props: { topic: Carriers }): JSX.Element {
  const { topic, brokers = [] } = props.topic;
  const [to, setTo] = useState(brokers.filter((b) => b.queues > 0).map((b) => b.broker));
  const turn = (name: string): void => setTo(to.includes(name) ? to.filter((one) => one !== name) : [...to, name]);
  return (
    <Form gesture="Move" subject={topic} call="scale" requests={to.length > 0 ? [{ topic, brokers: to.join(",") }] : []}>
      <fieldset>
        <legend>{t("Brokers that get its new messages")}</legend>
        {brokers.map(({ broker }) => (
          <label>
            <input type="checkbox" checked={to.includes(broker)} onChange={() => turn(broker)} />
            {broker}
          </label>
        ))}
      </fieldset>
    </Form>
  );
}

function ShareOf(props: { broker: string; topic?: string }): JSX.Element {
  const { broker, topic } = props;
  const [text, setText] = useState("");
  return (
    <Form gesture="Share" subject={broker} call="share" requests={[{ broker, topic, part: text === "" ? undefined : Number(text) }]}>
      <label>
        {t("Percentage of the new messages")}
        <input type="number" min={0} max={99} step="any" value={text} placeholder={t("as much as the others")} onInput={(event) => setText(event.currentTarget.value)} />
      </label>
    </Form>
  );
}

export function GestureDialog(props: { chosen: Chosen; close: () => void }): JSX.Element {
  const { chosen, close } = props;
  switch (chosen.gesture) {
    case "Move":
      return <Dialog title={`${t("Move")} ${chosen.topic.topic}`} close={close}><MoveTopic topic={chosen.topic} /></Dialog>;
    case "Share":
      return <Dialog title={[t("Share"), chosen.broker, chosen.topic].filter(Boolean).join(" · ")} close={close}><ShareOf {...chosen} /></Dialog>;
    case "Drain":
      return (
        <Dialog title={`${t("Drain")} ${chosen.broker}`} close={close}>
          <Form gesture="Drain" subject={chosen.broker} call="drain" requests={[{ broker: chosen.broker }]} />
        </Dialog>
      );
    case "Change back":
      return (
        <Dialog title={`${t("Change back")}: ${chosen.move.subject}`} close={close}>
          <Form gesture="Change back" subject={chosen.move.subject} call="scale" requests={wayBack(chosen.move)} />
        </Dialog>
      );
  }
}
