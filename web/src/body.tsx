/** The body of a message as JSON, text or hexadecimal digits. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { query, type Message } from "./api";
import { t } from "./words";

type View = "JSON" | "Text" | "Hex";

const TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const DEEPEST = 50;
const COLOURED_LETTERS = 100_000; // more would make the page slow
const COLOURED = /("(?:[^"\\]|\\.)*":?|[^\s{}[\],:"]+)/;
const PREVIEW_LETTERS = 200;
const PREVIEW_BYTES = 24;

/** Only the white space changes: numbers such as ids of 64 bits are more than JavaScript can hold. */
function indented(json: string): string {
  let depth = 0;
  let last = "";
  let shown = "";
  for (const [token] of json.matchAll(TOKENS)) {
    const ends = token === "}" || token === "]";
    const first = last === "{" || last === "[";
    if (ends) depth--;
    if (ends ? !first : first || last === ",") shown += `\n${"  ".repeat(Math.min(depth, DEEPEST))}`;
    shown += token === ":" ? ": " : token;
    if (token === "{" || token === "[") depth++;
    last = token;
  }
  return shown;
}

function parsed(text = ""): string | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? indented(text) : undefined;
  } catch {
    return undefined;
  }
}

function kindOf(token: string): string {
  if (token.endsWith(":")) return "json-name";
  return token.startsWith('"') ? "json-text" : "json-value";
}

function Coloured(props: { json: string }): JSX.Element {
  const { json } = props;
  if (json.length > COLOURED_LETTERS) return <>{json}</>;
  return <>{json.split(COLOURED).map((part, i) => (i % 2 === 1 ? <span class={kindOf(part)}>{part}</span> : part))}</>;
}

function bytesOf(m: Message): Uint8Array {
  return m.text !== undefined ? new TextEncoder().encode(m.text) : Uint8Array.from(atob(m.binary ?? ""), (c) => c.charCodeAt(0));
}

function digits(bytes: number[]): string {
  return bytes.map((b) => b.toString(16).padStart(2, "0")).join(" ");
}

function letters(bytes: number[]): string {
  return bytes.map((b) => (b >= 32 && b < 127 ? String.fromCharCode(b) : ".")).join("");
}

/** The beginning of the body, for one line. */
export function preview(m: Message): string {
  if (m.text !== undefined) return m.text.slice(0, PREVIEW_LETTERS);
  const first = [...bytesOf({ ...m, binary: m.binary?.slice(0, (PREVIEW_BYTES / 3) * 4) })];
  return `${digits(first)}${m.size > first.length ? " …" : ""} |${letters(first)}|`;
}

/** Lines of 16 bytes: offset, hex digits, characters. */
function hex(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = [...bytes.subarray(at, at + 16)];
    lines.push(`${at.toString(16).padStart(6, "0")}  ${digits(line).padEnd(47)}  ${letters(line)}`);
  }
  return lines.join("\n");
}

/** The body in the view that fits it, without buttons. */
export function PlainBody(props: { message: Message }): JSX.Element {
  const m = props.message;
  const json = parsed(m.text);
  return (
    <pre class={json === undefined ? "letters" : undefined} tabIndex={0} role="region" aria-label={`${t("Body")} ${m.offsetId}`}>
      {json === undefined ? (m.text ?? preview(m)) : <Coloured json={json} />}
    </pre>
  );
}

export function Body(props: { message: Message }): JSX.Element {
  const m = props.message;
  const json = parsed(m.text);
  const [chosen, choose] = useState<View | undefined>();
  const [copied, setCopied] = useState(false);
  const view = chosen ?? (json !== undefined ? "JSON" : m.text !== undefined ? "Text" : "Hex");
  const text = view === "Hex" ? hex(bytesOf(m)) : view === "JSON" ? (json ?? "") : (m.text ?? new TextDecoder().decode(bytesOf(m)));
  const views: View[] = json !== undefined ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
  return (
    <>
      <p class="choices" role="group" aria-label={t("Body")}>
        {views.map((v) => <button aria-pressed={v === view} onClick={() => choose(v)}>{t(v)}</button>)}
        <button onClick={() => void navigator.clipboard.writeText(text).then(() => setCopied(true))}>{copied ? t("Copied") : t("Copy")}</button>
        <a class="button" download href={`/api/message/body${query({ topic: m.topic, id: m.offsetId, broker: m.broker, queue: m.queue, offset: m.offset })}`}>{t("Download")}</a>
      </p>
      <pre class={view === "Text" ? "letters" : view === "Hex" ? "hex" : undefined} tabIndex={0} role="region" aria-label={`${t("Body")} ${m.offsetId}`}>{view === "JSON" ? <Coloured json={text} /> : text}</pre>
    </>
  );
}
