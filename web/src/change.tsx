/** Forms for changes: fill in, preview, confirm, and see the result. What takes the focus does so before it is painted: whoever types at once types there. */
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { post, type Effect, type Given, type Parameters } from "./api";
import { Effects, Warnings } from "./effects";
import { fieldOfTime } from "./format";
import { askAgain } from "./parts";
import { useMay } from "./rights";
import { sentence } from "./sentences";
import { t } from "./words";

export interface Field {
  name: string;
  title: string;
  value?: string;
  needed?: boolean;
  long?: boolean;
  number?: boolean;
  time?: boolean;
  /** Makes it a checkbox, which gives a boolean. */
  checked?: boolean;
  choices?: (string | [value: string, title: string])[];
  /** Shown while the field is empty. */
  example?: string;
}

export interface Wish<T> {
  title: string;
  /** A sentence above the fields. */
  about?: ComponentChildren;
  call: string;
  fields: Field[];
  fixed?: Parameters;
  /** May throw an error to show. */
  prepare?: (given: Parameters) => Given;
  done: (answer: T) => ComponentChildren;
  /** Shows the effect before the change. */
  preview?: boolean;
  /** It may add queues, which consumers have to find before the change is made. */
  steps?: boolean;
  /** It deletes or skips something, and looks like it. */
  danger?: boolean;
  /** Must be typed to confirm. */
  typed?: string;
  /** Called after the change. */
  then?: () => void;
}

const HOUR = 3_600_000;

/** An hour ago is a better start than nothing. */
function Moment(props: { name: string }): JSX.Element {
  const [first] = useState(() => fieldOfTime(String(Date.now() - HOUR)));
  return <input name={props.name} type="datetime-local" step={1} defaultValue={first} required />;
}

function Input(props: { field: Field }): JSX.Element {
  const { name, value, needed, long, number, time, checked, choices, example } = props.field;
  if (checked !== undefined) return <input name={name} type="checkbox" defaultChecked={checked} />;
  if (choices !== undefined) {
    const all = choices.map((c) => (typeof c === "string" ? [c, c] : c));
    return <select name={name}>{all.map(([v, title]) => <option value={v} selected={v === value}>{title}</option>)}</select>;
  }
  if (long) return <textarea name={name} required={needed} rows={6} defaultValue={value} placeholder={example} />;
  if (number) return <input name={name} type="number" min={0} defaultValue={value} required={needed} placeholder={example} />;
  if (time) return <Moment name={name} />;
  return <input name={name} type="text" defaultValue={value} required={needed} pattern={needed ? ".*\\S.*" : undefined} placeholder={example} autocomplete="off" />;
}

/** The preview, with the button to confirm. */
function Confirm(props: { title: string; effect: Effect; danger?: boolean; typed?: string; busy: boolean; act: () => void; back: () => void }): JSX.Element {
  const [typed, setTyped] = useState("");
  const at = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => at.current?.focus(), []);
  return (
    <div class="preview" ref={at} tabIndex={-1}>
      <strong>{t("Preview")}</strong>
      <Effects effect={props.effect} />
      <form onSubmit={(event) => { event.preventDefault(); props.act(); }}>
        {props.typed !== undefined && (
          <label>
            {t("Type the name to continue")}: {props.typed}
            <input value={typed} autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
          </label>
        )}
        <button class={props.danger || props.effect.warnings?.length ? "danger" : "main"} disabled={props.busy || (props.typed !== undefined && typed !== props.typed)}>
          {props.title}
        </button>
        <button type="button" onClick={props.back}>{t("Back")}</button>
      </form>
    </div>
  );
}

/** A change is often done before the second click, which would repeat it, or press the button that has taken its place. */
export function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail < 2 || !(event.target instanceof Element) || event.target.closest("button:not([data-repeats])") === null) return;
  event.preventDefault();
  event.stopPropagation();
}

export function Form<T>(props: Wish<T>): JSX.Element {
  return useMay(props.call) ? <Open {...props} /> : <></>;
}

function Open<T>(props: Wish<T>): JSX.Element {
  const [said, setSaid] = useState<{ text: ComponentChildren; bad: boolean; warnings?: string[] } | undefined>();
  const outcome = useRef<HTMLParagraphElement>(null);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (document.activeElement === document.body) outcome.current?.focus(); // the button that was pressed has gone
  }, [said]);
  const [busy, setBusy] = useState(false);
  const [waiting, setWaiting] = useState(0);
  const [would, setWould] = useState<{ given: Given; effect: Effect } | undefined>();
  const running = useRef(false); // a button is disabled only with the next paint
  const ask = async (act: () => Promise<void>): Promise<void> => {
    if (running.current) return;
    running.current = true;
    setBusy(true);
    setSaid(undefined);
    try {
      await act();
    } catch (error) {
      setSaid({ text: sentence((error as Error).message), bad: true });
    }
    running.current = false;
    setBusy(false);
  };
  const inSteps = async (given: Given): Promise<T & Partial<Effect>> => {
    const opened = await post<T & Partial<Effect>>(props.call, { ...given, step: "open" });
    if (opened.wait === undefined) return opened;
    for (let left = opened.wait; left > 0; left--) {
      setWaiting(left);
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
    setWaiting(0);
    return post<T & Partial<Effect>>(props.call, { ...given, step: "switch" });
  };
  const change = async (given: Given): Promise<void> => {
    const answer = await (props.steps ? inSteps(given) : post<T & Partial<Effect>>(props.call, given));
    const failed = (answer.changes ?? []).filter((c) => c.error !== undefined);
    const warnings = answer.warnings?.filter((text) => !would?.effect.warnings?.includes(text));
    const bad = failed.length > 0;
    setWould(undefined);
    setSaid({ text: bad ? [...new Set(failed.map((c) => `${c.where}: ${c.error}`))].join("\n") : props.done(answer), bad, warnings });
    askAgain();
    if (bad) return;
    if ("secret" in given) form.current?.reset(); // it must not stay on the screen
    props.then?.();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    const filled: Parameters = { ...props.fixed };
    new FormData(event.currentTarget as HTMLFormElement).forEach((value, name) => {
      if (value !== "") filled[name] = String(value);
    });
    for (const { name, checked } of props.fields) if (checked !== undefined) filled[name] = name in filled;
    void ask(async () => {
      const given = props.prepare ? props.prepare(filled) : filled;
      if (props.preview) setWould({ given, effect: await post<Effect>(props.call, { ...given, preview: true }) });
      else await change(given);
    });
  };
  return (
    <div>
      <form ref={form} onSubmit={submit} hidden={would !== undefined}>
        {props.about !== undefined && <p class="about">{props.about}</p>}
        {props.fields.map((field) => (
          <label class={field.long ? "long" : undefined}>
            {field.title}
            <Input field={field} />
          </label>
        ))}
        <button class={props.fields.length > 0 && !props.danger ? "main" : undefined} disabled={busy}>{props.preview ? `${props.title} …` : props.title}</button>
      </form>
      {would !== undefined && (
        <Confirm title={props.title} effect={would.effect} danger={props.danger} typed={props.typed} busy={busy} act={() => void ask(() => change({ ...would.given, upTo: would.effect.upTo }))} back={() => setWould(undefined)} />
      )}
      {waiting > 0 && <p role="timer">{t("Keep this page open until consumers know the new queues")}: {waiting} s</p>}
      {said !== undefined && <p ref={outcome} tabIndex={-1} class={said.bad ? "alarm" : "good"} role={said.bad ? "alert" : "status"}>{said.text}</p>}
      <Warnings texts={said?.warnings} />
    </div>
  );
}

/** A form that is collapsed at first. */
export function Change<T>(props: Wish<T>): JSX.Element {
  if (!useMay(props.call)) return <></>;
  return (
    <details class={props.danger ? "change danger" : "change"}>
      <summary>{props.title}</summary>
      <Form {...props} />
    </details>
  );
}

/** A button for a change without fields. */
export function Act(props: { title: string; call: string; given: Parameters; done: string }): JSX.Element {
  return <Form title={props.title} call={props.call} fields={[]} fixed={props.given} done={() => props.done} />;
}

/** A modal dialog; Esc closes it and returns the focus. */
export function Dialog(props: { title: string; close: () => void; children: ComponentChildren }): JSX.Element {
  const at = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => at.current?.showModal(), []);
  return (
    <dialog ref={at} onClose={props.close} aria-label={props.title}>
      <h2>{props.title}</h2>
      {props.children}
      <button onClick={() => at.current?.close()}>{t("Close")}</button>
    </dialog>
  );
}
