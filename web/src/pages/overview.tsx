import type { ComponentChildren, JSX } from "preact";
import type { Cluster, Mirrored } from "../api";
import { count, percent, rate } from "../format";
import { HealthLine } from "../health";
import { History, type Wanted } from "../history";
import { link, Loaded, Name, sum, Table, Tile, useAnswer } from "../parts";
import { seesCluster } from "../session";
import { Trend } from "../trend";
import { t } from "../words";
import { Machines } from "./brokers";
import { Lags } from "./groups";
import { BusiestTopics } from "./topics";

const wanted: Wanted = [
  ["broker.in", "Messages in", "perSecond"],
  ["broker.refused", "Refused", "perMinute"],
  ["broker.out", "Fetched", "perSecond"],
  ["group.acked", "Acknowledged", "perSecond"],
  ["group.lag", "Lag", "count"],
];

/** undefined: no broker has told. */
function total(cluster: Cluster, of: "in" | "out" | "inToday"): number | undefined {
  return cluster.brokers.some((b) => b[of] !== undefined) ? sum(cluster.brokers, (b) => b[of]) : undefined;
}

function Rate(props: { title: string; of: "in" | "out"; cluster: Cluster }): JSX.Element {
  const value = total(props.cluster, props.of);
  return <Tile title={props.title}>{rate(value)}<Trend series={`broker.${props.of}`} value={value} turn={props.cluster} /></Tile>;
}

const MIRRORED_SHOWN = 20;

function ifKnown(value: number | null): string {
  return value === null ? t("unknown") : count(value);
}

function verdict(m: Mirrored): string {
  return m.audit === "passes" ? t("passes") : m.audit === "fails" ? t("fails") : t("unknown");
}

/** The topics with a finding, then those whose mirror is furthest behind. */
function Copies(props: { topics: Mirrored[] }): JSX.Element {
  return (
    <>
      <h2>{t("Mirrored topics")}</h2>
      <Table
        name={t("Mirrored topics")}
        items={[...props.topics].sort((a, b) => Number(b.trouble !== undefined) - Number(a.trouble !== undefined) || (b.ms ?? 0) - (a.ms ?? 0)).slice(0, MIRRORED_SHOWN)}
        columns={[
          { title: t("Topic"), cell: (m) => <a href={link("topic", { name: m.topic })}><Name text={m.topic} /></a> },
          { title: t("In this region"), cell: (m) => (m.home ? t("primary") : t("standby")) },
          { title: t("Seconds behind"), number: true, cell: (m) => ifKnown(m.ms === null ? null : Math.round(m.ms / 1000)) },
          { title: t("Messages behind"), number: true, cell: (m) => ifKnown(m.messages) },
          { title: t("Pending in one region"), number: true, cell: (m) => ifKnown(m.waiting) },
          { title: t("Mirror audit"), cell: verdict },
          { title: t("Finding"), cell: (m) => (m.trouble === undefined ? "–" : <span class="bad wrap">{m.trouble}</span>) },
        ]}
      />
    </>
  );
}

function Half(props: { title: string; to: string; children: ComponentChildren }): JSX.Element {
  return <section><h2>{props.title} <a href={props.to}>{t("Show all")}</a></h2>{props.children}</section>;
}

function LargestLags(): JSX.Element {
  return <Half title={t("Largest lags")} to={link("groups", { sort: "-lag" })}><Lags /></Half>;
}

function Totals(props: { cluster: Cluster }): JSX.Element {
  const { cluster } = props;
  const today = total(cluster, "inToday");
  const isPart = today !== undefined && (cluster.away.length > 0 || cluster.brokers.some((b) => b.error !== undefined));
  const disks = cluster.brokers.flatMap((b) => b.disk ?? []);
  return (
    <dl class="tiles">
      <Rate title={t("Messages in, per second")} of="in" cluster={cluster} />
      <Rate title={t("Messages fetched, per second")} of="out" cluster={cluster} />
      <Tile title={t("Messages in today, since the last start")}>{isPart && "≥ "}{count(today)}{isPart && <small>{t("Some brokers are not counted")}</small>}</Tile>
      <Tile title={t("Highest disk usage")}>{percent(disks.length > 0 ? Math.max(...disks) : undefined)}</Tile>
    </dl>
  );
}

function OfCluster(): JSX.Element {
  const answer = useAnswer<Cluster>("cluster", {});
  const cluster = answer.value;
  return (
    <>
      <HealthLine />
      {cluster !== undefined && <Totals cluster={cluster} />}
      <div class="halves">
        <Half title={t("Machines")} to={link("brokers")}><Loaded answer={answer}>{(value) => <Machines brief cluster={value} />}</Loaded></Half>
        <LargestLags />
      </div>
      <History wanted={wanted} now={cluster && { "broker.in": total(cluster, "in"), "broker.out": total(cluster, "out") }} />
      {cluster !== undefined && cluster.mirrored.length > 0 && <Copies topics={cluster.mirrored} />}
    </>
  );
}

function OfTeam(): JSX.Element {
  return (
    <div class="halves">
      <Half title={t("Topics")} to={link("topics")}><BusiestTopics /></Half>
      <LargestLags />
    </div>
  );
}

export function Overview(): JSX.Element {
  return (
    <>
      <h1>{t("Overview")}</h1>
      {seesCluster() ? <OfCluster /> : <OfTeam />}
    </>
  );
}
