import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Away, Broker, Cluster, Effect, Replicas, Waiting } from "../api";
import { Dialog, Form } from "../change";
import { bytes, count, percent, rate, time } from "../format";
import { ofGroup } from "../events";
import { History, type Wanted } from "../history";
import { Filter, grouped, link, Loaded, sum, Table, useAnswer, type Column, type Place } from "../parts";
import { useMay } from "../rights";
import { t } from "../words";

function hostOf(broker: Broker | Away): string {
  return broker.address.replace(/:\d+$/, "");
}

/** The verdict on a broker's health. One of a later release is shown by its name. */
function Verdict(props: { name: string }): JSX.Element {
  const texts: Record<string, string> = {
    healthy: t("healthy"),
    "catching-up": t("catching up"),
    "cut-off": t("cut off"),
    "tables-unsaved": t("cannot save its tables"),
    "disk-full": t("disk full"),
    "disk-unwritable": t("disk not writable"),
    "disk-hangs": t("disk hangs"),
  };
  return <span class={props.name === "healthy" ? undefined : "bad"}>{texts[props.name] ?? props.name}</span>;
}

function BrokerLinks(props: { brokers: Broker[] }): JSX.Element {
  const { brokers } = props;
  return (
    <span class="wrap">
      {brokers.map((b, i) => (
        <>
          {i > 0 && ", "}
          <a href={link("broker", { name: b.name, id: b.id })} title={b.address}>{b.name}</a>
          {b.error !== undefined && !b.forbidden && <span class="bad"> ({t("unreachable")})</span>}
          {b.health !== undefined && b.health !== "healthy" && <> (<Verdict name={b.health} />)</>}
        </>
      ))}
      {brokers.length === 0 && "–"}
    </span>
  );
}

function Versions(props: { brokers: Broker[] }): JSX.Element {
  const versions = grouped(props.brokers.filter((b) => b.error === undefined), (b) => b.crocketVersion ?? b.version ?? "");
  if (versions.length === 0) return <>–</>;
  return <>{versions.map(([b]) => (b.crocketVersion === undefined ? <div title="Apache RocketMQ">{b.version}</div> : <div>Crocket {b.crocketVersion}</div>))}</>;
}

type Figure = "in" | "out" | "disk" | "since" | "oldest";

/** Joins what the brokers of a machine say. undefined: none has answered. */
function joined(brokers: Broker[], member: Figure, join: (...values: number[]) => number): number | undefined {
  const values = brokers.flatMap((b) => b[member] ?? []).filter((n) => member !== "oldest" || n > 0);
  return values.length === 0 ? undefined : join(...values);
}

interface Machine {
  host: string;
  brokers: Broker[];
  away: Away[];
}

function machinesOf({ brokers, away }: Cluster): Machine[] {
  const order = (a: string, b: string): number => a.localeCompare(b, undefined, { numeric: true });
  return [...new Set([...brokers, ...away].map(hostOf))].sort(order).map((host) => ({
    host,
    brokers: brokers.filter((b) => hostOf(b) === host).sort((a, b) => order(a.name, b.name)),
    away: away.filter((b) => hostOf(b) === host),
  }));
}

function State(props: { of: Machine }): JSX.Element {
  const { brokers, away } = props.of;
  if (brokers.length === 0 && away.every((b) => b.stopped)) return <span class="badge paused">{t("stopped")}</span>;
  if (brokers.some((b) => b.forbidden)) return <span class="soft wrap">{t("Your permissions do not include this")}</span>;
  if (brokers.every((b) => b.error !== undefined)) return <span class="badge down">{t("down")}</span>;
  const missing = [...away.filter((b) => !b.stopped), ...brokers.filter((b) => b.error !== undefined)];
  if (missing.length > 0) return <span class="bad wrap">{t("down")}: {missing.map((b) => b.name).join(", ")}</span>;
  const unwell = brokers.find((b) => b.health !== undefined && b.health !== "healthy")?.health;
  return unwell === undefined ? <span class="good">{t("up")}</span> : <Verdict name={unwell} />;
}

/** A row for each host, with the masters and replicas that run there. brief: for half of a page. */
export function Machines(props: { cluster: Cluster; brief?: boolean }): JSX.Element {
  const total = (...values: number[]): number => sum(values, (n) => n);
  const ofAll = (member: Figure, join: (...values: number[]) => number, format: (n?: number) => string): Pick<Column<Machine>, "by" | "cell"> => ({
    by: (m) => joined(m.brokers, member, join),
    cell: (m) => format(joined(m.brokers, member, join)),
  });
  const unlessBrief = (...columns: Column<Machine>[]): Column<Machine>[] => (props.brief ? [] : columns);
  return (
    <Table
      name={t("Machines")}
      items={machinesOf(props.cluster)}
      columns={[
        { title: t("Machine"), by: (m) => m.host, cell: (m) => m.host },
        { title: t("State"), cell: (m) => <State of={m} /> },
        { title: t("Master of"), cell: (m) => <BrokerLinks brokers={m.brokers.filter((b) => b.id === 0)} /> },
        ...unlessBrief(
          { title: t("Replica of"), cell: (m) => <BrokerLinks brokers={m.brokers.filter((b) => b.id !== 0)} /> },
          { title: t("Version"), cell: (m) => <Versions brokers={m.brokers} /> },
        ),
        { title: t("In/s"), number: true, ...ofAll("in", total, rate) },
        ...unlessBrief({ title: t("Fetched/s"), number: true, ...ofAll("out", total, rate) }),
        { title: t("Disk"), number: true, ...ofAll("disk", Math.max, percent) },
        ...unlessBrief(
          { title: t("Running since"), ...ofAll("since", Math.min, time) },
          { title: t("Oldest message"), ...ofAll("oldest", Math.min, time) },
        ),
      ]}
    />
  );
}

/** Delayed messages, and open transactions. */
function Waits(): JSX.Element {
  const answer = useAnswer<Waiting>("waiting", {});
  return (
    <Loaded answer={answer}>
      {({ brokers }) => (
        <Table
          cards
          name={t("Delayed messages and transactions")}
          items={brokers}
          columns={[
            { title: t("Broker"), cell: (b) => b.name },
            { title: t("With a delay level"), number: true, cell: (b) => b.error ?? count(b.delayed) },
            { title: t("With a delivery time"), number: true, cell: (b) => count(b.timed) },
            { title: t("Open transactions, at most"), number: true, cell: (b) => count(b.transactions) },
            { title: t("Topics"), cell: (b) => (b.topics ?? []).map((topic) => `${topic.name}: ${count(topic.timed)}`).join(", ") || "–" },
          ]}
        />
      )}
    </Loaded>
  );
}

export function Brokers(): JSX.Element {
  const answer = useAnswer<Cluster>("cluster", {});
  return (
    <>
      <h1>{t("Brokers")}</h1>
      <Loaded answer={answer}>
        {(cluster) => (
          <>
            <p class="soft">{t("Name servers")}: {cluster.nameServers.split(";").join(", ")}</p>
            <Machines cluster={cluster} />
          </>
        )}
      </Loaded>
      <h2>{t("Delayed messages and transactions")}</h2>
      <Waits />
    </>
  );
}

/* ---- one ---- */

function ReplicaTable(props: { name: string }): JSX.Element {
  const answer = useAnswer<Replicas>("broker", { name: props.name });
  return (
    <Loaded answer={answer}>
      {(b) => (
        <>
          <Table
            name={t("Replicas")}
            items={b.replicas}
            columns={[
              { title: t("Address"), cell: (r) => <a href={link("broker", { name: b.name, id: r.id })}>{r.address}</a> },
              { title: t("Role"), cell: (r) => (r.master ? t("master") : `${t("replica")} ${r.id}`) },
              { title: t("Health"), cell: (r) => (r.health === undefined ? "–" : <Verdict name={r.health} />) },
              { title: t("Lag behind master"), number: true, cell: (r) => r.error ?? bytes(r.behind) },
              { title: t("In sync"), cell: (r) => (r.inSync === undefined ? "–" : r.inSync ? t("yes") : <span class="bad wrap">{t("no")}{r.slow && `: ${r.slow}`}</span>) },
              { title: t("End of the log"), number: true, cell: (r) => count(r.end) },
            ]}
          />
          {b.masterEpoch !== undefined && (
            <p class="soft">{t("Master epoch")}: {count(b.masterEpoch)} · {t("In-sync set epoch")}: {count(b.inSyncEpoch)}</p>
          )}
          <h2>{t("Controllers")}</h2>
          {b.controllers.length === 0 ? <p class="soft">{t("None: roles are fixed")}</p> : (
            <Table
              name={t("Controllers")}
              items={b.controllers}
              columns={[
                { title: t("Address"), cell: (c) => c.address },
                { title: t("Role"), cell: (c) => c.error ?? (c.leader === c.address ? t("leader") : `${t("follows")} ${c.leader ?? "–"}`) },
              ]}
            />
          )}
        </>
      )}
    </Loaded>
  );
}

interface Setting {
  key: string;
  value: string;
}

function Configuration(props: { name: string; id: string; place: Place }): JSX.Element {
  const mayChange = useMay("broker/configure");
  const [turn, setTurn] = useState(0);
  const [chosen, choose] = useState<Setting | undefined>();
  const answer = useAnswer<{ items: Setting[] }>("broker/config", { name: props.name, id: props.id, turn: turn || undefined }, 0);
  const q = (props.place.given.get("q") ?? "").toLowerCase();
  return (
    <>
      <Filter place={props.place} />
      <Loaded answer={answer}>
        {({ items }) => (
          <Table
            name={t("Configuration")}
            items={items.filter((i) => i.key.toLowerCase().includes(q) || i.value.toLowerCase().includes(q))}
            columns={[
              { title: t("Key"), cell: (i) => <code>{i.key}</code> },
              { title: t("Value"), cell: (i) => <span class="wrap">{i.value}</span> },
              ...(mayChange ? [{ title: t("Change"), cell: (i: Setting) => <button aria-label={`${t("Change")} ${i.key}`} onClick={() => choose(i)}>{t("Change")}</button> }] : []),
            ]}
          />
        )}
      </Loaded>
      {chosen !== undefined && (
        <Dialog title={chosen.key} close={() => { choose(undefined); setTurn(turn + 1); }}>
          <p class="remark">{t("This changes only this server, and not the other replicas of its group")}</p>
          <Form<Effect>
            title={t("Change")}
            call="broker/configure"
            fixed={{ name: props.name, id: props.id, key: chosen.key, value: "" }}
            fields={[{ name: "value", title: t("Value"), value: chosen.value }]}
            preview
            done={(effect) => effect.note || t("Changed")}
          />
        </Dialog>
      )}
    </>
  );
}

const wanted: Wanted = [
  ["broker.in", "Messages in", "perSecond"],
  ["broker.out", "Fetched", "perSecond"],
  ["broker.refused", "Refused", "perMinute"],
  ["broker.latency", "Send latency, p99", "us"],
  ["broker.disk", "Disk", "permille"],
  ["broker.copies", "In-sync replicas", "count"],
];

export function BrokerPage(props: { place: Place }): JSX.Element {
  const name = props.place.given.get("name") ?? "";
  const id = props.place.given.get("id") ?? "0";
  return (
    <>
      <p><a href={link("brokers")}>{t("Back to list")}</a></p>
      <h1>{name}</h1>
      <History key={name} wanted={wanted} subject={name} concerns={(event) => event.broker === name && !ofGroup(event)} />
      <h2>{t("Replicas")}</h2>
      <ReplicaTable name={name} />
      <h2>{t("Configuration")} · {id === "0" ? t("master") : `${t("replica")} ${id}`}</h2>
      <Configuration name={name} id={id} place={props.place} />
    </>
  );
}
