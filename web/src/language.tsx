import type { JSX } from "preact";
import { choose, currentLanguage, type Language } from "./words";

/** chosen: lets the page draw itself anew. */
export function LanguageButton(props: { chosen: (language: Language) => void }): JSX.Element {
  const other = currentLanguage() === "en" ? "zh" : "en";
  return <button lang={other} onClick={() => { choose(other); props.chosen(other); }}>{other === "zh" ? "中文" : "English"}</button>;
}
