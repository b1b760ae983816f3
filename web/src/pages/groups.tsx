import type { JSX } from "preact";
import type { Balance, Effect, Group, GroupItem, GroupQueue, GroupSettings, Holders, Page, Progress } from "../api";
import { Blocked } from "../blocked";
import { Change } from "../change";
import { bytes, count, rate, rateLimit, since, time } from "../format";
import { History, type Wanted } from "../history";
import { link, Links, List, Loaded, Name, Table, Tile, useAnswer, type Place } from "../parts";
import { seesCluster } from "../session";
import { Badges } from "../settings";
import { Trend } from "../trend";
import { heldBy, t } from "../words";
import { ControlChanges, ControlFacts, Lanes, memberState } from "./controls";

const FURTHEST = 5;

function Lag(props: { of: Progress }): JSX.Element {
  const { growing, overdueBytes, lag } = props.of;
  return (
    <>
      {overdueBytes !== undefined && <><small class="growing">{t("overdue")}: {bytes(overdueBytes)}</small> </>}
      {growing === true && <small class="growing">{t("growing")}</small>} {count(lag)}
    </>
  );
}

/** A row of the list. nested: it is a lane below its base group. */
type Row = GroupItem & { nested?: boolean };

function GroupName(props: { of: Row }): JSX.Element {
  const { name, laneOf, nested } = props.of;
  return (
    <span class={nested ? "lane" : undefined}>
      <a href={link("group", { name })}><Name text={name} /></a>
      <Badges of={props.of} />
      {laneOf !== undefined && <small class="soft"> {nested ? t("lane") : <>{t("Lane of")} <Name text={laneOf} /></>}</small>}
    </span>
  );
}

function DeadLink(props: { of: Group | GroupItem }): JSX.Element {
  const { name, dead, deadUnknown } = props.of;
  if (deadUnknown) return <>–</>;
  return dead > 0 ? <a href={link("dead", { group: name })}>{count(dead)}</a> : <>0</>;
}

export function Groups(props: { place: Place }): JSX.Element {
  return (
    <>
      <h1>{t("Groups")}</h1>
      <Change<{ name: string }>
        title={t("New group")}
        call="group/create"
        fields={[
          { name: "name", title: t("Name"), needed: true },
          { name: "retries", title: t("Retries before a message becomes a dead letter"), number: true, value: "16" },
          { name: "ordered", title: t("Order"), choices: [["false", t("Concurrent")], ["true", t("Ordered within each queue")]] },
        ]}
        done={(made) => <>{t("Created group")} <a href={link("group", { name: made.name })}>{made.name}</a></>}
      />
      <List<Row>
        name={t("Groups")}
        call="groups"
        place={props.place}
        more={{ lanes: props.place.given.get("q") ? undefined : "nested" }} // a filter finds lanes by their own names
        rows={(group) => [group, ...(group.lanes ?? []).map((lane) => ({ ...lane, nested: true }))]}
        none={t("No groups yet. A group appears when its first consumer connects")}
        columns={[
          { title: t("Name"), sort: "name", cell: (i) => <GroupName of={i} /> },
          { title: t("Topics"), cell: (i) => <Links page="topic" names={i.topics} /> },
          { title: t("Lag"), number: true, sort: "lag", cell: (i) => <Lag of={i} /> },
          { title: t("Trend"), cell: (i) => <Trend key={i.name} series="group.lag" subject={i.name} value={i.lag} turn={i} /> },
          { title: t("Fetched/s"), number: true, sort: "out", cell: (i) => rate(i.out) },
          { title: t("Acked/s"), number: true, sort: "acked", cell: (i) => rate(i.acked) },
          { title: t("Rate limit"), number: true, cell: (i) => rateLimit(i.rateLimit ?? "–") },
          { title: t("Clients"), number: true, sort: "clients", cell: (i) => count(i.clients) },
          { title: t("Dead letters"), number: true, sort: "dead", cell: (i) => <DeadLink of={i} /> },
        ]}
      />
    </>
  );
}

/** The groups that are furthest behind. */
export function Lags(): JSX.Element {
  const answer = useAnswer<Page<GroupItem>>("groups", { sort: "-lag", size: FURTHEST });
  return (
    <Loaded answer={answer}>
      {({ items }) => (
        <Table
          name={t("Groups")}
          none={t("No groups yet. A group appears when its first consumer connects")}
          items={items}
          columns={[
            { title: t("Consumer group"), cell: (i) => <GroupName of={i} /> },
            { title: t("Lag"), number: true, cell: (i) => <Lag of={i} /> },
            { title: t("Clients"), number: true, cell: (i) => count(i.clients) },
            { title: t("Dead letters"), number: true, cell: (i) => <DeadLink of={i} /> },
          ]}
        />
      )}
    </Loaded>
  );
}

/** Without the group's own retry and dead-letter topics. */
function topicsOf(group: Group): string[] {
  const all = [...group.subscriptions.map((s) => s.topic), ...group.queues.map((q) => q.topic)];
  return [...new Set(all)].filter((name) => !name.startsWith("%")).sort();
}

function Changes(props: { group: Group; settings?: GroupSettings }): JSX.Element {
  const topics = props.settings?.attributes["lane.of"] ? [] : topicsOf(props.group); // a lane cannot be reset
  const moved = (effect: Effect): string =>
    `${t("Queues reset")}: ${count(effect.changes.length)}${effect.skipped ? ` · ${t("Messages skipped")}: ${count(effect.skipped)}` : ""}`;
  return (
    <div class="changes">
      {topics.length > 0 && (
        <Change<Effect>
          title={t("Reset offsets")}
          call="group/reset"
          fixed={{ group: props.group.name }}
          fields={[
            { name: "topic", title: t("Topic"), choices: topics },
            { name: "from", title: t("Consume from"), choices: [["time", t("This time")], ["start", t("The start")]] },
            { name: "time", title: t("Time"), time: true },
          ]}
          prepare={({ from, time: at, ...given }) => ({ ...given, time: from === "start" ? 0 : new Date(String(at)).getTime() })}
          preview
          done={moved}
        />
      )}
      {props.settings !== undefined && <ControlChanges group={props.group} of={props.settings} />}
      {topics.length > 0 && (
        <Change<Effect>
          title={t("Skip all waiting messages")}
          call="group/reset"
          fixed={{ group: props.group.name, time: -1 }}
          fields={[{ name: "topic", title: t("Topic"), choices: topics }]}
          preview
          danger
          done={moved}
        />
      )}
      <Change<Effect>
        title={t("Delete group")}
        call="group/delete"
        fixed={{ name: props.group.name }}
        fields={[]}
        preview
        danger
        typed={props.group.name}
        done={() => t("Deleted")}
      />
    </div>
  );
}

interface Held {
  client: string;
  asked: number;
}

function Queues(props: { queues: GroupQueue[]; holders: Holders["clients"] }): JSX.Element {
  const held = new Map<string, Held>();
  for (const client of props.holders) {
    for (const q of client.queues ?? []) held.set(`${q.topic} ${q.broker} ${q.id}`, { client: client.id, asked: q.asked });
  }
  const holder = (q: GroupQueue): Held | undefined => held.get(`${q.topic} ${q.broker} ${q.id}`);
  return (
    <>
      {props.holders.filter((c) => c.error !== undefined).map((c) => <p class="remark">{c.id}: {c.error}</p>)}
      <Table
        name={t("Queues")}
        none={t("has not consumed yet")}
        items={[...props.queues].sort((a, b) => b.lag - a.lag)}
        columns={[
          { title: t("Topic"), by: (q) => q.topic, cell: (q) => <Name text={q.topic} /> },
          { title: t("Queue"), number: true, by: (q) => q.id, cell: (q) => q.id },
          { title: t("Lag"), number: true, by: (q) => q.lag, cell: (q) => count(q.lag) },
          { title: t("Broker"), by: (q) => q.broker, cell: (q) => q.broker },
          { title: t("Lag age"), by: (q) => q.unreadSince, cell: (q) => (q.lag > 0 ? since(q.unreadSince) : "–") },
          { title: t("Client"), by: (q) => holder(q)?.client, cell: (q) => <span class="wrap">{holder(q)?.client ?? "–"}</span> },
          { title: t("Last pull"), cell: (q) => time(holder(q)?.asked) },
          { title: t("Committed"), number: true, cell: (q) => count(q.consumed) },
          { title: t("End offset"), number: true, cell: (q) => count(q.end) },
          { title: t("Last consumed message was stored"), by: (q) => q.consumedTime, cell: (q) => time(q.consumedTime) },
        ]}
      />
    </>
  );
}

const wanted: Wanted = [
  ["group.lag", "Lag", "count"],
  ["group.dead", "New dead letters", "perMinute"],
  ["group.out", "Fetched", "perSecond"],
  ["group.acked", "Acknowledged", "perSecond"],
];

function Summary(props: { group: Group }): JSX.Element {
  const { group } = props;
  return (
    <dl class="tiles">
      <Tile title={t("Lag")}><Lag of={group} /></Tile>
      <Tile title={t("Dead letters")}><DeadLink of={group} /></Tile>
      <Tile title={t("Fetched/s")}>{rate(group.out)}</Tile>
      <Tile title={t("Acked/s")}>{rate(group.acked)}</Tile>
    </dl>
  );
}

/** Where the messages are that the group has not consumed. Only those that it is about to miss get a warning. */
function Open(props: { name: string; balance: Balance }): JSX.Element {
  const b = props.balance;
  const { held = 0, inLanes = 0 } = b;
  const discards = link("discards", { group: props.name });
  const usual: [title: string, n: number, to?: string][] = [
    [t("In flight"), b.inWork - inLanes], [t("In its lanes"), inLanes], [t("Waiting for a retry"), b.retries],
    [t("Not fetched yet"), b.unread - held], [heldBy(b.heldBy ?? ""), held], [t("Expired unread"), b.expired, discards], [t("Discarded"), b.discarded, discards],
  ];
  const missed: [title: string, n: number][] = [[t("In a queue that consumers do not read"), b.notRead], [t("New messages that it will miss"), b.ahead]];
  const open = usual.filter(([, n]) => n > 0);
  return (
    <>
      {open.length > 0 && <p class="remark">{open.map(([title, n, to], i) => <>{i > 0 && " · "}{to === undefined ? title : <a href={to}>{title}</a>}: {count(n)}</>)}</p>}
      {missed.filter(([, n]) => n > 0).map(([title, n]) => <p class="note">{title}: {count(n)}</p>)}
    </>
  );
}

/** Messages wait and nobody takes them. Consumers over HTTP are never connected. */
function isStalled(group: Group): boolean {
  return (group.lag ?? 0) > 0 && (group.out ?? 0) === 0;
}

const languages: Record<string, string> = { JAVA: "Java", CPP: "C++", DOTNET: ".NET", PYTHON: "Python", GO: "Go", RUST: "Rust", NODE_JS: "Node.js", RUBY: "Ruby" };

function described(properties: Record<string, string> = {}): string {
  return Object.entries(properties).map(([name, value]) => `${name}=${value}`).join(", ");
}

export function GroupPage(props: { name: string }): JSX.Element {
  const answer = useAnswer<Group>("group", { name: props.name });
  const { value: settings, missing, forbidden, error } = useAnswer<GroupSettings>("group/settings", { name: props.name }, 10_000);
  const holders = useAnswer<Holders>("group/holders", { name: props.name }, 15_000).value?.clients ?? [];
  const told = (id: string): Holders["clients"][number] | undefined => holders.find((one) => one.id === id && one.crocketVersion !== undefined);
  return (
    <>
      <p><a href={link("groups")}>{t("Back to list")}</a></p>
      <h1><Name text={props.name} /><Badges of={{ ...answer.value, ...settings }} /></h1>
      <Loaded answer={forbidden && answer.value?.lag === undefined ? { forbidden, error } : answer}>
        {(group) => missing && group.queues.length + group.clients.length === 0 ? <p class="remark" role="status">{t("This group does not exist")}</p> : (
          <>
            {group.note !== undefined && <p class={group.queues.length > 0 ? "note" : "remark"}>{group.note}</p>}
            {group.clients.length === 0 && <p class={isStalled(group) ? "note" : "remark"}>{t("No client of this group is connected")}</p>}
            {seesCluster() && <p class="links"><a href={link("discards", { group: group.name })}>{t("Discards")}</a></p>}
            {group.overdueBytes !== undefined && <p class="note">{t("Overdue messages are older than fileReservedTime. They stay on the disk until this group reads them or is deleted")}</p>}
            <Blocked group={group} />
            <Summary group={group} />
            {group.balance !== undefined && <Open name={group.name} balance={group.balance} />}
            {settings !== undefined && <ControlFacts of={settings} />}
            {missing ? <p class="note">{t("This group does not exist, but brokers still have its offsets or clients")}</p> : <Changes group={group} settings={settings} />}
            <History wanted={wanted} subject={group.name} group={group.name} now={{ "group.lag": group.lag, "group.out": group.out, "group.acked": group.acked }} />
            <Lanes lanes={settings?.lanes ?? []} />
            <h2>{t("Queues")}</h2>
            <Queues queues={group.queues} holders={holders} />
            <h2>{t("Clients")}</h2>
            <Table
              name={t("Clients")}
              none={t("No client of this group is connected")}
              items={[...group.clients].sort((a, b) => a.id.localeCompare(b.id, undefined, { numeric: true }))}
              columns={[
                { title: t("Name"), by: (c) => c.id, cell: (c) => <Name text={c.id} /> },
                ...(settings?.retired.length ? [{ title: t("State"), cell: (c: Group["clients"][number]) => memberState(settings, c.id) }] : []),
                { title: t("Address"), by: (c) => c.address, cell: (c) => c.address },
                { title: t("Language"), cell: (c) => told(c.id)?.language ?? languages[c.language] ?? c.language },
                { title: t("Version"), cell: (c) => (told(c.id) ? `Crocket ${told(c.id)?.crocketVersion}` : c.version) },
                ...(group.clients.some((c) => c.properties !== undefined)
                  ? [{ title: t("Properties"), cell: (c: Group["clients"][number]) => <span class="wrap">{described(c.properties)}</span> }]
                  : []),
              ]}
            />
            <h2>{t("Subscriptions")}</h2>
            <Table
              name={t("Subscriptions")}
              items={group.subscriptions}
              columns={[
                { title: t("Topic"), cell: (s) => <a href={link("topic", { name: s.topic })}><Name text={s.topic} /></a> },
                { title: t("Expression"), cell: (s) => <span class="wrap">{s.expression}</span> },
              ]}
            />
          </>
        )}
      </Loaded>
    </>
  );
}
