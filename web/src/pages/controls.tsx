/** Parts of a group's page: its rate, retry policy and hand-over, its retired members, and its lanes. */
import type { JSX } from "preact";
import type { Attributes, Effect, Given, Group, GroupSettings, Lane, Parameters, RetryPolicy } from "../api";
import { Change } from "../change";
import { count, rateLimit } from "../format";
import { grouped, link, Links, Name, sum, Table } from "../parts";
import { sentence } from "../sentences";
import { Facts, Pause, Settings } from "../settings";
import { t } from "../words";

const seconds = (ms: number): string => String(ms / 1000);

/** With the defaults of RocketMQ. */
function exponential(policy: RetryPolicy | undefined): { initial: number; max: number; multiplier: number } {
  return { initial: 5000, max: 7_200_000, multiplier: 2, ...policy?.exponentialRetryPolicy };
}

function delays(policy: RetryPolicy | undefined): string {
  const next = policy?.customizedRetryPolicy?.next;
  return Array.isArray(next) ? next.map(seconds).join(", ") : "";
}

function describedPolicy(policy: RetryPolicy): string {
  const e = exponential(policy);
  return policy.type === "EXPONENTIAL" ? `${seconds(e.initial)} × ${e.multiplier} … ${seconds(e.max)}` : delays(policy) || t("Default");
}

function readMs(text: Parameters[string]): number {
  const ms = Math.round(Number(text) * 1000);
  if (!Number.isSafeInteger(ms) || ms <= 0) throw new Error(`${t("Not a number of seconds above 0")}: ${text ?? ""}`);
  return ms;
}

function readPolicy(given: Parameters): Given {
  const name = given["name"];
  if (given["type"] === "EXPONENTIAL") {
    const exponentialRetryPolicy = { initial: readMs(given["initial"]), max: readMs(given["max"]), multiplier: Number(given["multiplier"] ?? 2) };
    return { name, retryPolicy: { type: "EXPONENTIAL", exponentialRetryPolicy } };
  }
  const next = String(given["next"] ?? "").split(/[\s,，]+/).filter((one) => one !== "").map(readMs);
  return { name, retryPolicy: next.length === 0 ? { type: "CUSTOMIZED" } : { type: "CUSTOMIZED", customizedRetryPolicy: { next } } };
}

function Retries(props: { name: string; policy?: RetryPolicy }): JSX.Element {
  const e = exponential(props.policy);
  return (
    <Change<Effect>
      title={t("Change retry policy")}
      call="group/change"
      fixed={{ name: props.name }}
      fields={[
        { name: "type", title: t("Type"), value: props.policy?.type, choices: [["CUSTOMIZED", t("List of delays")], ["EXPONENTIAL", t("Exponential")]] },
        { name: "next", title: t("List: delays (seconds)"), value: delays(props.policy), example: "1, 10, 60" },
        { name: "initial", title: t("Exponential: first (seconds)"), value: seconds(e.initial) },
        { name: "multiplier", title: t("Exponential: factor"), number: true, value: String(e.multiplier) },
        { name: "max", title: t("Exponential: longest (seconds)"), value: seconds(e.max) },
      ]}
      prepare={readPolicy}
      preview
      done={() => t("Changed")}
    />
  );
}

const ruleFields = [{ name: "lane.property", example: "env" }, { name: "lane.value", example: "blue" }, { name: "lane.percent", number: true }, { name: "lane.idle", number: true, example: "60" }];

export function ControlFacts(props: { of: GroupSettings }): JSX.Element {
  const { attributes, retryPolicy, retryPolicyForPulls } = props.of;
  const { "lane.of": base, "consume.rate": rate } = attributes;
  return (
    <>
      {base !== undefined && <p class="wrap">{t("Lane of")} <a href={link("group", { name: base })}><Name text={base} /></a>: {rule(attributes)}</p>}
      <Facts
        names={["consume.rate", "consume.window", "consume.filter.conflict", "handover", "handover.limit"]}
        now={rate === undefined ? attributes : { ...attributes, "consume.rate": rateLimit(rate) }}
        more={retryPolicy && [[t("Retry delays (seconds)"), describedPolicy(retryPolicy) + (retryPolicyForPulls ? "" : ` (${t("not for consumers that pull")})`)]]}
      />
    </>
  );
}

export function ControlChanges(props: { group: Group; of: GroupSettings }): JSX.Element {
  const { name, clients } = props.group;
  const now = props.of.attributes;
  const retired = props.of.retired.map((m) => m.id);
  const active = now["handover"] === undefined ? [] : clients.map((c) => c.id).filter((id) => !retired.includes(id));
  const member = (title: string, ids: string[], undo: boolean): JSX.Element | false => ids.length > 0 && (
    <Change<Effect> key={String(undo)} title={title} call="group/retire" fixed={{ group: name, undo }} fields={[{ name: "client", title: t("Client"), choices: ids }]} preview done={() => t("Changed")} />
  );
  return (
    <>
      <Pause call="group/change" name={name} paused={props.of.paused} about={t("Its consumers get no messages. The messages wait, for as long as their topic keeps them")} />
      <Settings title={t("Change rate limit")} call="group/change" name={name} now={now} fields={[{ name: "consume.rate", example: "100/s, 20/min" }, { name: "consume.window", number: true }]} />
      <Retries name={name} policy={props.of.retryPolicy} />
      <Settings
        title={t("Change hand-over")}
        call="group/change"
        name={name}
        now={now}
        fields={[{ name: "handover", choices: [["", t("At once")], ["calm", t("Calm: members finish first")]] }, { name: "handover.limit", number: true, example: "20" }]}
      />
      {member(t("Retire a member"), active, false)}
      {member(t("Undo a retirement"), retired, true)}
      {now["lane.of"] === undefined
        ? <Settings title={t("New lane")} about={t("A lane is a consumer group that takes some messages of this one, for a canary or a branch. What it leaves unfinished comes back here")} call="group/change" now={{}} fixed={{ "lane.of": name }} fields={[{ name: "name", title: t("Name"), needed: true }, ...ruleFields]} />
        : <Settings title={t("Change lane")} call="group/change" name={name} now={now} fields={ruleFields} />}
    </>
  );
}

/** What a retired client still does. */
export function memberState(of: GroupSettings | undefined, id: string): string {
  const member = of?.retired.find((m) => m.id === id);
  if (member === undefined) return t("Active");
  if (!member.done) return t("Retiring");
  return member.unfinished > 0 ? `${t("Retired, but its messages may be handled twice")}: ${count(member.unfinished)}` : t("Retired: can stop");
}

function rule(lane: Attributes): string {
  const [property, percent] = [lane["lane.property"], lane["lane.percent"]];
  return [property && `${property} = ${lane["lane.value"] ?? ""}`, percent && `${percent} %`].filter(Boolean).join(", ") || "–";
}

const laneStates = { open: "Lane is open", closing: "Lane is closing", closed: "Lane is closed", "": "Waiting for a retry" };

/** A lane opens on each broker and for each topic by itself. Where its states differ, each says where it holds. */
function LaneState(props: { parts: Lane[] }): JSX.Element {
  const text = (l: Lane): string => t(laneStates[l.state]) + (l.why ? `: ${sentence(l.why)}` : "");
  const states = grouped(props.parts, text);
  const where = (parts: Lane[]): string => [...new Set(parts.flatMap((l) => l.topic || [])), ...new Set(parts.map((l) => l.broker))].join(", ");
  return <span class="wrap">{states.map((parts) => <div>{text(parts[0])}{states.length > 1 && <span class="soft"> ({where(parts)})</span>}</div>)}</span>;
}

export function Lanes(props: { lanes: Lane[] }): JSX.Element | null {
  if (props.lanes.length === 0) return null;
  return (
    <>
      <h2>{t("Lanes")}</h2>
      <Table
        cards
        name={t("Lanes")}
        items={grouped([...props.lanes].sort((a, b) => a.name.localeCompare(b.name)), (l) => l.name)}
        columns={[
          { title: t("Name"), cell: ([l]) => <a href={link("group", { name: l.name })}><Name text={l.name} /></a> },
          { title: t("Rule"), cell: ([l]) => <span class="wrap">{rule(l.attributes)}</span> },
          { title: t("Topics"), cell: (parts) => <Links page="topic" names={[...new Set(parts.flatMap((l) => (l.topic && l.state ? l.topic : [])))]} /> },
          { title: t("State"), cell: (parts) => <LaneState parts={parts} /> },
          { title: t("Unfinished"), number: true, cell: (parts) => count(sum(parts, (l) => l.unfinished)) },
        ]}
      />
    </>
  );
}
