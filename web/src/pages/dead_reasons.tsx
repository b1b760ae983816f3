/** A group's dead letters by reason, and the form that resends or drops a selection of them. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { post, type DeadReason, type DeadSelection, type Given } from "../api";
import { count, time, timeOfField } from "../format";
import { AFTER_CHANGES, askAgain, Loaded, Table, useAnswer, type Column } from "../parts";
import { useMay } from "../rights";
import { t } from "../words";

type Action = "resend" | "drop";

const TITLES = { resend: "Resend", drop: "Drop" };
const PREVIEWS = { resend: "The group gets these messages again", drop: "The group gives up these dead letters" };
const RESULTS = { resend: "Dead letters resent", drop: "Dead letters dropped" };

interface Preview {
  action: Action;
  given: Given;
  found: DeadSelection;
}

function Reasons(props: { of: DeadSelection; choose?: (reason: string) => void }): JSX.Element {
  const { of, choose } = props;
  const columns: Column<DeadReason>[] = [
    { title: t("Reason"), cell: (r) => <span class="wrap">{r.reason || t("(no reason)")}</span> },
    { title: t("Dead letters"), number: true, cell: (r) => count(r.count) },
    { title: t("First time"), cell: (r) => time(r.first) },
    { title: t("Last time"), cell: (r) => time(r.last) },
  ];
  if (choose) columns.push({ title: t("Selection"), cell: (r) => <button onClick={() => choose(r.reason)}>{t("Select")}</button> });
  return (
    <>
      {of.incomplete !== undefined && <p class="alarm" role="alert">{t("This list is incomplete")}: {of.incomplete}</p>}
      {of.count > 0 && <Table cards name={choose ? t("Reasons") : t("Selection")} items={of.reasons} columns={columns} />}
      {of.otherReasons > 0 && <p class="soft">{t("With other reasons")}: {count(of.otherReasons)}</p>}
    </>
  );
}

function Confirm(props: { preview: Preview; act: () => void; back: () => void }): JSX.Element {
  const { action, found } = props.preview;
  const at = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => at.current?.focus(), []);
  return (
    <div class="preview" ref={at} tabIndex={-1}>
      <strong>{t(PREVIEWS[action])}: {count(found.count)}</strong>
      {action === "resend" && <p>{t("They are resent as they are stored. To send an edited body, use the button under that message")}</p>}
      <Reasons of={found} />
      <form onSubmit={(event) => { event.preventDefault(); props.act(); }}>
        <button class={action === "drop" ? "danger" : "main"} disabled={found.count === 0}>{t(TITLES[action])}</button>
        <button type="button" onClick={props.back}>{t("Back")}</button>
      </form>
    </div>
  );
}

/** exact: the reason that was chosen in the table. */
function Selection(props: { group: string; exact?: string; forget: () => void }): JSX.Element {
  const { group, exact } = props;
  const [mayResend, mayDrop] = [useMay("dead-letters/resend"), useMay("dead-letters/drop")];
  const [preview, setPreview] = useState<Preview>();
  const [said, setSaid] = useState("");
  const [error, setError] = useState("");
  const [isRunning, setRunning] = useState(false);
  const run = useRef({ isBusy: false, stops: false }); // a state would be too late for the second of two clicks
  const outcome = useRef<HTMLParagraphElement>(null);
  useEffect(() => () => void (run.current.stops = true), []);
  useEffect(() => setPreview(undefined), [exact]);
  const once = async (act: () => Promise<void>): Promise<void> => {
    if (run.current.isBusy) return;
    run.current = { isBusy: true, stops: false };
    setSaid("");
    setError("");
    await act().catch((failure: Error) => setError(failure.message));
    run.current.isBusy = false;
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const action = (event.submitter as HTMLButtonElement | null)?.value === "drop" ? "drop" : "resend";
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string): string => String(fields.get(name) ?? "");
    const given = { group, reason: exact ?? text("reason"), exact: exact !== undefined, from: timeOfField(text("from")), to: timeOfField(text("to")), rate: text("rate") || undefined };
    void once(async () => setPreview({ action, given, found: await post(`dead-letters/${action}`, { ...given, preview: true }) }));
  };
  const carryOut = async ({ action, given, found }: Preview): Promise<void> => {
    let [ranges, done] = [found.ranges, 0];
    const report = (): void => setSaid(`${t(RESULTS[action])}: ${count(done)} / ${count(found.count)}`);
    outcome.current?.focus(); // the button that was pressed goes
    setPreview(undefined);
    setRunning(true);
    report();
    try {
      while (ranges.length > 0 && !run.current.stops) {
        const step = await post<DeadSelection>(`dead-letters/${action}`, { ...given, to: found.before, ranges });
        [ranges, done] = [step.ranges, done + step.count];
        report();
        if (step.lacksMarks) setError(t("A broker may not remember which dead letters were resent"));
      }
    } finally {
      setRunning(false);
      askAgain();
    }
  };
  return (
    <>
      <form onSubmit={submit} hidden={preview !== undefined || isRunning} aria-label={t("Selection")}>
        {exact === undefined
          ? <label>{t("Reason contains")}<input name="reason" autocomplete="off" /></label>
          : <p class="about">{t("Reason")}: <span class="wrap">{exact || t("(no reason)")}</span> <button type="button" onClick={props.forget}>{t("All reasons")}</button></p>}
        <label>{t("Stored after")}<input name="from" type="datetime-local" step={1} /></label>
        <label>{t("Stored before")}<input name="to" type="datetime-local" step={1} /></label>
        <label>{t("Resend at most, per second")}<input name="rate" type="number" min={1} /></label>
        {mayResend && <button class="main" value="resend">{t("Resend")} …</button>}
        {mayDrop && <button value="drop">{t("Drop")} …</button>}
      </form>
      {preview !== undefined && <Confirm preview={preview} act={() => void once(() => carryOut(preview))} back={() => setPreview(undefined)} />}
      <p ref={outcome} tabIndex={-1} role="status">
        {said}
        {isRunning && <> · {t("Keep this page open")} <button onClick={() => (run.current.stops = true)}>{t("Stop")}</button></>}
      </p>
      {error !== "" && <p class="alarm" role="alert">{error}</p>}
    </>
  );
}

export function ByReason(props: { group: string }): JSX.Element {
  const answer = useAnswer<DeadSelection>("dead-letters", { group: props.group }, AFTER_CHANGES);
  const [exact, setExact] = useState<string>();
  const mayAct = [useMay("dead-letters/resend"), useMay("dead-letters/drop")].includes(true);
  if (answer.forbidden) return <></>; // the list of messages says so
  return (
    <Loaded answer={answer}>
      {(all) => (
        <>
          {all.count + all.cleared > 0 && <p>{t("Waiting")}: {count(all.count)} · {t("Resent or dropped")}: {count(all.cleared)}</p>}
          <Reasons of={all} choose={mayAct ? setExact : undefined} />
          {mayAct && all.count + all.cleared > 0 && <Selection group={props.group} exact={exact} forget={() => setExact(undefined)} />}
        </>
      )}
    </Loaded>
  );
}
