/** Small charts of the last hour: the history up to the moment when the page opened, then the page's own values. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { get, type Past } from "./api";
import { Line, type Point } from "./chart";
import { seesCluster } from "./session";

const HOUR = 3_600_000;
const POINTS = 60;
const AT_ONCE = 2;

/** A list has a chart in each row. Their requests take turns, so that the list's own gets a connection. */
const lanes = Array.from({ length: AT_ONCE }, () => Promise.resolve());

function inTurn(work: () => Promise<void>): void {
  lanes.push((lanes.shift() ?? Promise.resolve()).then(work).catch(() => {})); // without a history the chart begins now
}

/** A value belongs to the end of its step. Rates are per second, like the page's own. */
function pointsOf({ from, step, series: [first] }: Past): Point[] {
  const per = first?.unit === "perMinute" ? 60 : 1;
  return (first?.values ?? []).flatMap((value, i) => (value === null ? [] : [{ at: from + (i + 1) * step, value: value / per }]));
}

/** turn: changes with each response that has `value`. Give it a key if the subject can change. */
export function Trend(props: { series: string; subject?: string; value?: number; turn: unknown }): JSX.Element {
  const { series, subject, value, turn } = props;
  const [points, setPoints] = useState<Point[]>([]);
  useEffect(() => {
    const to = Date.now();
    let shown = true;
    inTurn(async () => {
      if (!shown || !seesCluster()) return;
      const past = await get<Past>("history", { series, subject, from: to - HOUR, to, points: POINTS });
      setPoints((own) => [...pointsOf(past).filter(({ at }) => at < to), ...own]);
    });
    return () => { shown = false; };
  }, []);
  useEffect(() => {
    const at = Date.now();
    if (value !== undefined) setPoints((all) => [...all.filter((one) => one.at > at - HOUR), { at, value }]);
  }, [turn]);
  return <Line points={points} />;
}
