/** The effect of a change: old and new values, and the groups and clients concerned. */
import type { JSX } from "preact";
import type { Effect } from "./api";
import { count, exactDuration, permission } from "./format";
import { Table } from "./parts";
import { sentence } from "./sentences";
import { settings, t } from "./words";

const SHOWN = 50;

/** Titles for the server's names. Configuration keys are shown unchanged. */
const names: Record<string, string> = {
  writeQueues: "Queues",
  readQueues: "Read queues",
  perm: "Permission",
  paused: "Paused",
  ordered: "Ordered",
  offset: "Offset",
  deadLetter: "Dead letter",
  messages: "Messages",
  group: "Consumer group",
  retryPolicy: "Retry policy",
  retired: "Retired member",
  "key.hash": "Key hash",
  ...settings,
};

const retentionUnits: Record<string, number> = { "reserve.time": 3_600_000, "expire.after": 1000 };

function value(what: string, text: string | undefined): string {
  if (text === undefined) return "–";
  if (what === "perm") return permission(text);
  if (what === "paused" || what === "ordered") return t(text === "true" ? "yes" : "no");
  if (text === "") return t("empty");
  const ms = Number(text) * (retentionUnits[what] ?? 0);
  if (ms > 0) return exactDuration(ms);
  return what === "messages" || what === "offset" ? count(Number(text)) : text;
}

export function Warnings(props: { texts?: string[] }): JSX.Element {
  return <>{props.texts?.map((text) => <p class="note" role="alert"><strong>{t("Warning")}:</strong> {sentence(text)}</p>)}</>;
}

export function Effects(props: { effect: Effect }): JSX.Element {
  const e = props.effect;
  const followsQueues = (c: Effect["changes"][number]): boolean => c.what === "readQueues" && e.changes.some((w) => w.what === "writeQueues" && w.where === c.where && w.from === c.from && w.to === c.to);
  const changes = e.changes.filter((c) => !followsQueues(c)).filter((c) => c.from !== c.to || c.error !== undefined || c.what === "reserve.time" || c.what === "retryPolicy"); // setting these again has an effect
  const facts: [string, number | undefined][] = [
    ["Messages to delete", e.messages],
    ["Messages to consume again", e.again],
    ["Messages to skip", e.skipped],
    ["Unread messages that it gives up", e.unread],
    ["Retries that stay", e.retries],
    ["Delayed messages that stay", e.delayed],
    ["Connected clients", e.clients],
  ];
  return (
    <>
      <Warnings texts={e.warnings} />
      {changes.length === 0 ? <p class="soft">{t("Nothing would change")}</p> : (
        <Table
          cards
          name={t("Preview")}
          items={changes.slice(0, SHOWN)}
          columns={[
            { title: t("Where"), cell: (c) => c.where },
            { title: t("What"), cell: (c) => t(names[c.what] ?? c.what) },
            { title: t("Before"), cell: (c) => <span class="wrap">{value(c.what, c.from)}</span> },
            { title: t("After"), cell: (c) => <span class="wrap">{c.error ?? value(c.what, c.to)}</span> },
          ]}
        />
      )}
      {changes.length > SHOWN && <p class="soft">+ {count(changes.length - SHOWN)}</p>}
      {e.final !== undefined && <p class={e.final ? "note" : "remark"}>{e.final ? t("This cannot be undone: the trash does not keep these messages") : t("An administrator can restore the topic for as long as it is in the trash")}</p>}
      {e.becomesLane && <p class="note">{t("This group exists. As a lane it gets only the messages of its rule, until it is deleted")}</p>}
      <ul class="facts">
        {facts.filter(([, n]) => n !== undefined).map(([title, n]) => <li>{t(title)}: <strong>{count(n)}</strong></li>)}
        {(e.groups ?? []).length > 0 && <li>{t("Consumer groups")}: <strong>{e.groups.join(", ")}</strong></li>}
      </ul>
    </>
  );
}
