/** The history of a cluster, or of one of its brokers, topics or groups: charts, and the events beside them. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Happening, Happenings, Past, Unit } from "./api";
import { Chart, type Course } from "./chart";
import { Marks, Timeline } from "./events";
import { measure, moment } from "./format";
import { Table, useAnswer } from "./parts";
import { around, Picker, sinceWeekBefore, useRange, type Range } from "./range";
import { seesCluster } from "./session";
import { t } from "./words";

const AGAIN_MS = 15_000;
const POINTS = 300;

export type Wanted = [series: string, title: string, unit: Unit][];

/** The first series of that name; before the first answer an empty chart, so that nothing jumps. */
function course(past: Past | undefined, name: string, range: Range, later = 0): Course {
  const found = past?.series.find((one) => one.name === name);
  if (past === undefined || found === undefined) return { from: range.from, step: range.to - range.from, values: [null] };
  return { from: past.from + later, step: past.step, values: found.values };
}

function Numbers(props: { past?: Past; wanted: Wanted }): JSX.Element {
  const [open, setOpen] = useState(false);
  const { past, wanted } = props;
  const rows = wanted.map(([name]) => past?.series.find((one) => one.name === name)?.values ?? []);
  const steps = (rows[0] ?? []).map((_, i) => i).filter((i) => rows.some((values) => (values[i] ?? null) !== null));
  return (
    <details class="numbers" onToggle={(event) => setOpen((event.currentTarget as HTMLDetailsElement).open)}>
      <summary>{t("As a table")}</summary>
      {open && past && (
        <Table
          name={t("History")}
          items={steps.reverse()}
          columns={[
            { title: t("Time"), cell: (i) => moment(past.from + i * past.step) },
            ...wanted.map(([, title, unit], k) => ({ title: t(title), number: true, cell: (i: number) => measure(rows[k]?.[i] ?? undefined, unit) })),
          ]}
        />
      )}
    </details>
  );
}

/** Rates are per second where tiles and tables show them, too. */
function inWantedUnits(past: Past, wanted: Wanted): Past {
  const isPerSecond = (name: string): boolean => wanted.some(([series, , unit]) => series === name && unit === "perSecond");
  return { ...past, series: past.series.map((one) => (isPerSecond(one.name) ? { ...one, values: one.values.map((n) => n && n / 60) } : one)) };
}

function usePast(wanted: Wanted, subject: string, from: number, to: number): { value?: Past; error?: string } {
  const { value, error } = useAnswer<Past>("history", { series: wanted.map(([name]) => name).join(), subject, from, to, points: POINTS }, 0, true);
  return { value: useMemo(() => value && inWantedUnits(value, wanted), [value]), error };
}

interface HistoryOf {
  wanted: Wanted;
  /** The name of a broker, topic or group; empty: all. */
  subject?: string;
  /** These two choose the events. */
  group?: string;
  concerns?: (event: Happening) => boolean;
  /** Present values by series, in the units of the charts. */
  now?: Record<string, number | undefined>;
}

export function History(props: HistoryOf): JSX.Element | null {
  return seesCluster() ? <Charts {...props} /> : null;
}

function Charts(props: HistoryOf): JSX.Element {
  const { wanted, subject = "" } = props;
  const [range, go] = useRange();
  const [at, point] = useState<number | undefined>();
  const past = usePast(wanted, subject, range.from, range.to);
  const week = sinceWeekBefore(range.to);
  const before = usePast(wanted, subject, range.from - week, range.to - week).value;
  const happened = useAnswer<Happenings>("events", { from: range.from, to: range.to, group: props.group }, range.live ? AGAIN_MS : 0, true);
  const events = (happened.value?.items ?? []).filter(props.concerns ?? (() => true));
  const show = (when: number): void => { go(around(when)); point(when); };
  const silent = past.value?.silent ?? [];
  return (
    <div class="history">
      <Picker range={range} go={go}>
        {before?.series.some((one) => one.values.some((value) => value !== null)) && <span class="before">{t("a week earlier")}</span>}
      </Picker>
      {(past.error ?? happened.error) !== undefined && <p class="alarm" role="alert">{past.error ?? happened.error}</p>}
      <div class="charts">
        {wanted.map(([name, title, unit]) => {
          const now = course(past.value, name, range);
          return (
            <Chart
              title={t(title)} unit={unit} course={now} before={course(before, name, range, week)} at={at} point={point} now={range.live ? props.now?.[name] : undefined}
              marks={<Marks events={events} show={show} from={now.from} to={now.from + now.step * now.values.length} />}
            />
          );
        })}
      </div>
      <div class="happened">
        <h2>{t("Events")}</h2>
        {happened.value !== undefined && <Timeline events={events} show={show} point={point} />}
      </div>
      {silent.length > 0 && <p class="soft">{t("No history from")} {silent.join(", ")}</p>}
      <Numbers past={past.value} wanted={wanted} />
    </div>
  );
}
