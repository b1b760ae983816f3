/** Settings that are attributes of a topic or group: their values, and the form that changes them. */
import type { JSX } from "preact";
import type { Attributes, Effect, Given, Modes, Parameters, Progress } from "./api";
import { Change, type Field } from "./change";
import { settings, t } from "./words";

/** One line with what is set. */
export function Facts(props: { names: string[]; now: Attributes; more?: [title: string, value: string][] }): JSX.Element | null {
  const set = props.names.flatMap((name) => (props.now[name] === undefined ? [] : [[t(settings[name] ?? name), props.now[name]]]));
  const all = [...set, ...(props.more ?? [])];
  return all.length === 0 ? null : <ul class="facts">{all.map(([title, value]) => <li class="wrap">{title}: <strong>{value}</strong></li>)}</ul>;
}

/** Follows the name of a topic or group. */
export function Badges(props: { of?: Modes & Progress }): JSX.Element {
  const { blockedQueues = 0, paused, ordered } = props.of ?? {};
  return (
    <>
      {blockedQueues > 0 && <> <small class="badge blocked">{t("blocked")}</small></>}
      {paused && <> <small class="badge paused">{t("paused")}</small></>}
      {ordered && <> <small class="badge">{t("ordered")}</small></>}
    </>
  );
}

/** Pauses a topic or group, or resumes it. about: what a pause does. */
export function Pause(props: { call: string; name: string; paused?: boolean; about: string }): JSX.Element {
  const { call, name, paused, about } = props;
  return <Change<Effect> title={t(paused ? "Resume" : "Pause")} about={paused ? undefined : about} call={call} fixed={{ name, paused: !paused }} fields={[]} preview done={() => t(paused ? "Resumed" : "Paused")} />;
}

interface Wanted {
  title: string;
  about?: string;
  call: string;
  /** Of the topic or group; absent if it is one of the fields. */
  name?: string;
  now: Attributes;
  /** Those named like an attribute get its title and value. */
  fields: (Partial<Field> & { name: string })[];
  fixed?: Attributes;
}

/** An empty field removes its attribute. The server sends only what differs to the brokers. */
export function Settings(props: Wanted): JSX.Element {
  const fields = props.fields.map((f) => ({ title: t(settings[f.name] ?? f.name), value: props.now[f.name], ...f }));
  const prepare = (given: Parameters): Given => {
    const own = fields.filter((f) => f.name in settings).map((f) => [f.name, String(given[f.name] ?? "")]);
    const others = Object.entries(given).filter(([name]) => !(name in settings));
    return { ...Object.fromEntries(others), attributes: { ...props.fixed, ...Object.fromEntries(own) } };
  };
  return <Change<Effect> title={props.title} about={props.about} call={props.call} fixed={{ name: props.name }} fields={fields} prepare={prepare} preview done={() => t("Changed")} />;
}
