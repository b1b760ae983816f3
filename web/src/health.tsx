/** Whether the cluster is healthy, by the rules of "crocket doctor". */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Finding, Health } from "./api";
import { count } from "./format";
import { Advice, link, useAge, useAnswer } from "./parts";
import { findingTexts, groupOf } from "./sentences";
import { t } from "./words";

const AGAIN_MS = 15_000;

function Told(props: { of: Finding }): JSX.Element {
  const [text, mend] = findingTexts(props.of);
  const name = groupOf(props.of);
  return (
    <>
      <strong>{text}</strong>
      <Advice text={mend} />
      {name !== undefined && <a class="button" href={link("group", { name })}>{t("Open the group")}</a>}
    </>
  );
}

/** The findings that a machine which is down has caused. */
function Caused(props: { by: Finding; all: Finding[] }): JSX.Element | null {
  const caused = props.all.filter((one) => one.machine === props.by.machine);
  if (props.by.machine === undefined) return null;
  return (
    <details>
      <summary>{t("Details")}: {count(caused.length)}</summary>
      <ul>{caused.map((one) => <li><Told of={one} /></li>)}</ul>
    </details>
  );
}

/** stopped: machines that may only be restarting. */
function NoProblem(props: { stopped?: string }): JSX.Element {
  return props.stopped === undefined
    ? <><strong>{t("Healthy")}</strong><span class="soft">{t("No problem found in name servers, brokers or consumer groups")}</span></>
    : <><strong>{t("Stopped a moment ago")}: {props.stopped}</strong><span class="soft">{t("If this is a restart, its brokers are back soon")}</span></>;
}

function Findings(props: { health: Health }): JSX.Element {
  const [open, setOpen] = useState(false);
  const { well, stopped, findings, machines } = props.health;
  const faults = [...machines, ...findings.filter((one) => one.machine === undefined)];
  const [worst, ...others] = well ? [undefined, ...faults] : faults;
  return (
    <div class="health" data-kind={worst?.kind ?? (stopped === undefined ? "well" : "note")}>
      <p role="status">{worst === undefined ? <NoProblem stopped={stopped} /> : <Told of={worst} />}</p>
      {others.length > 0 && (
        <button aria-expanded={open} onClick={() => setOpen(!open)}>{t(well ? "Notes" : "More findings")}: {count(others.length)}</button>
      )}
      {worst !== undefined && <Caused by={worst} all={findings} />}
      {open && <ul>{others.map((one) => one && <li><Told of={one} /><Caused by={one} all={findings} /></li>)}</ul>}
    </div>
  );
}

export function HealthLine(): JSX.Element {
  const { value, error } = useAnswer<Health>("health", {}, AGAIN_MS);
  const isOld = useAge() !== undefined;
  if (isOld && value?.well) return <div class="health"><p><strong>{t("The cluster's health is not known")}</strong></p></div>;
  if (error !== undefined) return <div class="health" data-kind="problem"><p role="alert"><strong>{error}</strong></p></div>;
  return value === undefined ? <div class="health"><p class="soft">{t("loading")} …</p></div> : <Findings health={value} />;
}
