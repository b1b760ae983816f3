/** Which broker carries what, and the gestures that change it. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Broker, Carrier, Carriers, Cluster } from "../api";
import { count, percent, rate } from "../format";
import { GestureDialog, Leaving, type Chosen } from "../gestures";
import { forget, hold, useMoves, waiting, type Move, type Phase } from "../moves";
import { Bar, link, List, Loaded, Name, Part, useAnswer, type Column, type Place } from "../parts";
import { useMay } from "../rights";
import { t } from "../words";

type Choose = (chosen: Chosen) => void;

/* ---- what runs ---- */

const phases: [phase: Phase, title: string][] = [
  ["open", "New queues can be read"],
  ["learn", "Clients update their routes"],
  ["switch", "New messages go there"],
  ["finish", "Consumers finish what is left"],
];

/** How far the phase is, of 100. */
function passed(move: Move): number {
  return move.phase === "learn" ? 100 - (100 * Math.max(0, move.until - Date.now())) / (move.waitMs || 1) : (100 * (move.topics.length - waiting(move).length)) / Math.max(1, move.topics.length);
}

function detail(move: Move): string {
  switch (move.phase) {
    case "learn":
      return `${Math.max(0, Math.ceil((move.until - Date.now()) / 1000))} s`;
    case "finish":
      return move.left > 0 ? count(move.left) : "…";
    default:
      return move.topics.length > 1 ? `${count(move.topics.length - waiting(move).length)} / ${count(move.topics.length)}` : "…";
  }
}

function said(move: Move): string {
  if (move.paused) return t("paused");
  if (move.phase !== "done") return "";
  if (move.fixed !== undefined && move.fixed.length > 0) return `${t("Static topics stay")}: ${move.fixed.join(", ")}`;
  if (move.closed === true) return `${move.subject} ${t("has nothing left for consumers: its server can stop")}`;
  if (move.stays !== undefined) return t("Messages stay where they are. To give them up, repeat this and choose so");
  return move.gesture === "Drain" ? `${move.subject} ${t("still has topics: drain it again")}` : t("Done");
}

function Progress(props: { move: Move; choose: Choose }): JSX.Element {
  const { move, choose } = props;
  const at = phases.findIndex(([phase]) => phase === move.phase);
  const title = `${t(move.gesture)} ${move.subject}`;
  const shown = useRef<HTMLElement>(null);
  useEffect(() => shown.current?.scrollIntoView({ block: "nearest" }), []); // whoever has started it may be further down
  return (
    <section class="move" aria-label={title} ref={shown}>
      <h2>{title} <small>{move.topics.length === 1 ? `→ ${Object.keys(move.topics[0]?.to ?? {}).join(", ")}` : `${count(move.topics.length)} ${t("topics")}`}</small></h2>
      <ol>
        {phases.map(([, text], i) => (
          <li aria-current={i === at ? "step" : undefined}>
            <Bar part={at < 0 || i < at ? 100 : i === at ? passed(move) : 0} />
            {t(text)} {i === at && <strong>{detail(move)}</strong>}
          </li>
        ))}
      </ol>
      {move.error !== undefined && <p class="alarm" role="alert">{move.error}</p>}
      {move.stays !== undefined && <p class="note">{move.stays}</p>}
      <p class="choices">
        {move.phase !== "done" && <button onClick={() => hold(move.id, !move.paused)}>{t(move.paused ? "Continue" : "Pause")}</button>}
        {move.moved && move.topics.length > 0 && <button onClick={() => choose({ gesture: "Change back", move })}>{t("Change back")} …</button>}
        {(!move.moved || move.phase === "done") && <button onClick={() => forget(move.id)}>{t(move.phase === "done" ? "Close" : "Stop")}</button>}
        <span role="status">{said(move)}</span>
      </p>
    </section>
  );
}

/* ---- brokers ---- */

function BrokerTile(props: { name: string; master?: Broker; all: number; choose?: Choose }): JSX.Element {
  const { name, master, all, choose } = props;
  return (
    <div class="tile">
      <dt><a href={link("broker", { name })}>{name}</a></dt>
      <dd>
        <Part part={all > 0 ? (100 * (master?.in ?? 0)) / all : 0} />
      </dd>
      <dd class="soft">{rate(master?.in)}/s · {t("Disk")} {percent(master?.disk)}</dd>
      {choose !== undefined && master !== undefined && (
        <dd class="choices">
          <button aria-label={`${t("Share")} ${name}`} onClick={() => choose({ gesture: "Share", broker: name })}>{t("Share")} …</button>
          <button aria-label={`${t("Drain")} ${name}`} onClick={() => choose({ gesture: "Drain", broker: name })}>{t("Drain")} …</button>
        </dd>
      )}
    </div>
  );
}

/* ---- topics ---- */

/** What a broker has of a topic. It opens the dialog that changes it. */
function Carried(props: { topic: Carriers; broker: Carrier | undefined; choose?: Choose }): JSX.Element {
  const { topic, broker: b, choose } = props;
  if (b === undefined || (b.queues === 0 && (!b.leaving || b.stored === 0))) return <>–</>;
  const shown = b.queues === 0 ? <Leaving left={b.left} /> : <Part part={b.part} queues={b.queues} />;
  if (choose === undefined || topic.static || b.part === 100) return shown;
  const next: Chosen = b.queues === 0 ? { gesture: "Move", topic } : { gesture: "Share", broker: b.broker, topic: topic.topic };
  return <button class="plain" title={`${t(next.gesture)} …`} onClick={() => choose(next)}>{shown}</button>;
}

function Topic(props: { topic: Carriers; choose?: Choose }): JSX.Element {
  const { topic, choose } = props;
  return (
    <span class="topic">
      <a href={link("topic", { name: topic.topic })}><Name text={topic.topic} /></a>
      {topic.static ? <small>{t("static")}</small> : choose !== undefined && topic.error === undefined && (
        <button aria-label={`${t("Move")} ${topic.topic}`} onClick={() => choose({ gesture: "Move", topic })}>{t("Move")} …</button>
      )}
    </span>
  );
}

function columns(names: string[], choose?: Choose): Column<Carriers>[] {
  return [
    { title: t("Name"), sort: "name", cell: (topic) => <Topic topic={topic} choose={choose} /> },
    ...names.map((name, i) => ({
      title: name,
      cell: (topic: Carriers) =>
        topic.error !== undefined ? (i === 0 ? <span class="bad">{topic.error}</span> : "") : (
          <Carried topic={topic} broker={topic.brokers?.find((b) => b.broker === name)} choose={choose} />
        ),
    })),
  ];
}

export function Scaling(props: { place: Place }): JSX.Element {
  const answer = useAnswer<Cluster>("cluster", {});
  const moves = useMoves();
  const mayMove = useMay("scale");
  const [chosen, choose] = useState<Chosen | undefined>();
  return (
    <>
      <h1>{t("Scaling")}</h1>
      {moves.map((move) => <Progress key={move.id} move={move} choose={choose} />)}
      <Loaded answer={answer}>
        {({ brokers }) => {
          const names = [...new Set(brokers.map((b) => b.name))].sort();
          const masters = brokers.filter((b) => b.id === 0);
          const all = masters.reduce((n, b) => n + (b.in ?? 0), 0);
          const may = mayMove && names.length > 1 ? choose : undefined;
          return (
            <>
              <h2>{t("Incoming messages")}</h2>
              <dl class="tiles">
                {names.map((name) => <BrokerTile name={name} master={masters.find((b) => b.name === name)} all={all} choose={may} />)}
              </dl>
              <h2>{t("Topics")}</h2>
              {names.length < 2 && <p class="note">{t("Topics can move once there is a second broker")}</p>}
              <p class="soft">{t("The share of its new messages that each broker gets")}</p>
              <List<Carriers> name={t("Topics")} call="topics/carriers" place={props.place} columns={columns(names, may)} />
            </>
          );
        }}
      </Loaded>
      {chosen !== undefined && <GestureDialog chosen={chosen} close={() => choose(undefined)} />}
    </>
  );
}
