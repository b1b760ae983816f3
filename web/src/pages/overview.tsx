import type { JSX } from "preact";
import type { Cluster, Mirrored } from "../api";
import { count, percent, rate } from "../format";
import { HealthLine } from "../health";
import { History, type Wanted } from "../history";
import { link, Loaded, Name, sum, Table, Tile, useAnswer } from "../parts";
import { Trend } from "../trend";
import { t } from "../words";
import { Machines } from "./brokers";

const wanted: Wanted = [
  ["broker.in", "Messages in", "perSecond"],
  ["broker.refused", "Refused", "perMinute"],
  ["broker.out", "Fetched", "perSecond"],
  ["group.acked", "Acknowledged", "perSecond"],
  ["group.lag", "Lag", "count"],
];

function Rate(props: { title: string; of: "in" | "out"; cluster: Cluster }): JSX.Element {
  const value = sum(props.cluster.brokers, (b) => b[props.of]);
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

export function Overview(): JSX.Element {
  const answer = useAnswer<Cluster>("cluster", {});
  return (
    <>
      <h1>{t("Overview")}</h1>
      <HealthLine />
      <History wanted={wanted} />
      <Loaded answer={answer}>
        {(cluster) => (
          <>
            <dl class="tiles">
              <Rate title={t("Messages in, per second")} of="in" cluster={cluster} />
              <Rate title={t("Messages fetched, per second")} of="out" cluster={cluster} />
              <Tile title={t("Messages in today, since the last start")}>{count(sum(cluster.brokers, (b) => b.inToday))}</Tile>
              <Tile title={t("Highest disk usage")}>{percent(Math.max(0, ...cluster.brokers.map((b) => b.disk ?? 0)))}</Tile>
            </dl>
            <h2>{t("Machines")}</h2>
            <Machines cluster={cluster} />
            {cluster.mirrored.length > 0 && <Copies topics={cluster.mirrored} />}
          </>
        )}
      </Loaded>
    </>
  );
}
