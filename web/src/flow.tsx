/** A diagram of a topic's producers and consumers. */
import type { JSX } from "preact";
import type { Flow } from "./api";
import { count, rate } from "./format";
import { grouped, link, Loaded, useAnswer } from "./parts";
import { t } from "./words";

interface Box {
  title: string;
  note: string;
  href?: string;
  state?: "blocked" | "behind";
}

const HEIGHT = 46;
const STEP = 58;
const SHOWN = 8;

/** Width of a box, characters of its title, and space between boxes. All three columns fit on a phone. */
const [WIDTH, LETTERS, GAP] = matchMedia("(max-width: 640px)").matches ? [144, 15, 20] : [210, 26, 65];

function short(text: string): string {
  return text.length > LETTERS ? `${text.slice(0, LETTERS - 1)}…` : text;
}

/** One box per producer group. A client has a connection to each broker; of one that has gone only these are known. */
function senders(flow: Flow): Box[] {
  const title = (p: Flow["producers"][number]): string => p.group ?? p.address.replace(/:\d+$/, "");
  return grouped(flow.producers, title).map((all) => ({
    title: title(all[0]),
    note: all[0].client === undefined ? `${t("Connections")}: ${count(all.length)}` : `${t("Clients")}: ${count(new Set(all.map((p) => p.client)).size)}`,
  }));
}

function consumer(g: Flow["groups"][number]): Box {
  const box = { title: g.name, href: link("group", { name: g.name }) };
  const lag = `${t("Lag")}: ${count(g.lag)}`;
  if (g.error !== undefined) return { ...box, note: t("has not consumed yet") };
  if (g.blockedQueues) return { ...box, note: `${t("blocked")} · ${lag}`, state: "blocked" };
  return { ...box, note: `${lag} · ${rate(g.acked ?? g.out)}/s`, state: g.growing ? "behind" : undefined };
}

/** Blocked groups come first, so that they are not cut off. */
function consumers(flow: Flow): Box[] {
  return [...flow.groups].sort((a, b) => (b.blockedQueues ?? 0) - (a.blockedQueues ?? 0)).map(consumer);
}

function cut(boxes: Box[]): Box[] {
  return boxes.length <= SHOWN ? boxes : [...boxes.slice(0, SHOWN - 1), { title: `+ ${count(boxes.length - SHOWN + 1)}`, note: "" }];
}

function Drawn(props: { box: Box; x: number; y: number }): JSX.Element {
  const { box, x, y } = props;
  const inside = (
    <g class={box.state}>
      <title>{box.title}</title>
      <rect x={x + 1} y={y + 1} width={WIDTH - 2} height={HEIGHT - 2} rx={8} />
      <text x={x + 12} y={y + 20} class="title">{short(box.title)}</text>
      <text x={x + 12} y={y + 37}>{box.note}</text>
    </g>
  );
  return box.href === undefined ? inside : <a href={box.href}>{inside}</a>;
}

function Picture(props: { topic: string; flow: Flow }): JSX.Element {
  const left = cut(senders(props.flow));
  const right = cut(consumers(props.flow));
  const rows = Math.max(1, left.length, right.length);
  const middle = ((rows - 1) * STEP) / 2;
  const y = (i: number, n: number): number => middle - ((n - 1) * STEP) / 2 + i * STEP;
  const curve = (x1: number, y1: number, x2: number, y2: number): JSX.Element => (
    <path d={`M${x1},${y1 + HEIGHT / 2} C${(x1 + x2) / 2},${y1 + HEIGHT / 2} ${(x1 + x2) / 2},${y2 + HEIGHT / 2} ${x2},${y2 + HEIGHT / 2}`} />
  );
  const [first, second, third] = [0, WIDTH + GAP, 2 * (WIDTH + GAP)];
  return (
    <div class="scroll" role="region" tabIndex={0} aria-label={t("Producers and consumers")}>
      <svg class="flow" viewBox={`0 0 ${third + WIDTH} ${(rows - 1) * STEP + HEIGHT}`} width={third + WIDTH} role="group" aria-label={t("Producers and consumers")}>
        {left.map((_, i) => curve(first + WIDTH, y(i, left.length), second, middle))}
        {right.map((_, i) => curve(second + WIDTH, middle, third, y(i, right.length)))}
        {left.map((box, i) => <Drawn box={box} x={first} y={y(i, left.length)} />)}
        <Drawn box={{ title: props.topic, note: `${rate(props.flow.in)}/s` }} x={second} y={middle} />
        {right.map((box, i) => <Drawn box={box} x={third} y={y(i, right.length)} />)}
      </svg>
    </div>
  );
}

export function FlowPicture(props: { topic: string }): JSX.Element {
  const answer = useAnswer<Flow>("flow", { topic: props.topic });
  return (
    <Loaded answer={answer}>
      {(flow) => (
        <>
          <Picture topic={props.topic} flow={flow} />
          <p class="soft">{t("Producers are taken from the latest messages")}{flow.groups.every((g) => g.error !== undefined || g.acked !== undefined) && ` · ${t("Rates of groups count acknowledged messages")}`}</p>
        </>
      )}
    </Loaded>
  );
}
