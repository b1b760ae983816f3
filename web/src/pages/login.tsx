import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { post, whenSessionEnds } from "../api";
import { Dialog } from "../change";
import { LanguageButton } from "../language";
import { sentence } from "../sentences";
import { currentSession, readRights, type Session } from "../session";
import { currentLanguage, t } from "../words";

function Login(props: { name?: string; done: (session: Session) => void }): JSX.Element {
  const { name, done } = props;
  const [error, setError] = useState<string | undefined>();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const given = new FormData(event.currentTarget as HTMLFormElement);
    try {
      done(await post<Session>("login", { name: String(given.get("name")), secret: String(given.get("secret")) }));
    } catch (problem) {
      setError((problem as Error).message);
    }
  };
  return (
    <div class="login">
      <form onSubmit={(event) => void submit(event)}>
        <label>{t("User")}<input name="name" autocomplete="username" required defaultValue={name} autofocus={name === undefined} /></label>
        <label>{t("Secret key")}<input name="secret" type="password" autocomplete="current-password" required autofocus={name !== undefined} /></label>
        <button class="main">{t("Log in")}</button>
      </form>
      {error !== undefined && <p class="alarm" role="alert">{sentence(error)}</p>}
    </div>
  );
}

/** Shows its content only after a login, if the server has users. When the session ends, what is typed there stays, and requests wait. */
export function Gate(props: { children: (session: Session) => ComponentChildren }): JSX.Element {
  const [session, setSession] = useState<Session | undefined>();
  const [state, setState] = useState<"asking" | "closed" | "open" | "ended">("asking");
  const [, setLanguage] = useState(currentLanguage());
  const waiting = useRef<(() => void)[]>([]);
  const open = async (found: Session | undefined): Promise<void> => {
    if (found !== undefined) await readRights(found);
    setSession(found);
    setState(found === undefined ? "closed" : "open");
  };
  const again = (found: Session): void => {
    if (found.name !== session?.name) location.reload(); // another user may see other things
    setState("open");
    for (const go of waiting.current.splice(0)) go();
  };
  useEffect(() => {
    currentSession().then(open, () => open({ administrator: false, changes: true, needed: false }));
    whenSessionEnds(() => new Promise((go) => {
      waiting.current.push(go);
      setState("ended");
    }));
  }, []);
  if (state === "asking") return <></>;
  if (session === undefined) {
    return (
      <main id="content" tabIndex={-1}>
        <h1 class="login">Crocket</h1>
        <Login done={(found) => void open(found)} />
        <p class="login"><LanguageButton chosen={setLanguage} /></p>
      </main>
    );
  }
  return (
    <>
      {props.children(session)}
      {state === "ended" && <Dialog title={t("Your session has ended")} close={() => location.reload()}><Login name={session.name} done={again} /></Dialog>}
    </>
  );
}
