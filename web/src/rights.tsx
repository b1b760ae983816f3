/** Which changes a page offers: none that the brokers would refuse for its topic or group. */
import { createContext, type ComponentChildren, type JSX } from "preact";
import { useContext } from "preact/hooks";
import { useAnswer, Withheld } from "./parts";
import type { Session } from "./session";

const AGAIN_MS = 60_000;

/** Returns whether the user may make a call; undefined while that is being asked. */
type May = (call: string) => boolean | undefined;

const Allowed = createContext<May>(() => true);

export function useMay(call: string): boolean {
  return useContext(Allowed)(call) === true;
}

interface Subject {
  topic: string;
  group: string;
  children: ComponentChildren;
}

/** If the rights cannot be read, all is offered. The brokers check each change anyway. */
function Asked(props: Subject): JSX.Element {
  const { value, error } = useAnswer<{ refused: string[] }>("rights", { calls: 1, topic: props.topic, group: props.group }, AGAIN_MS);
  const may: May = (call) => (value === undefined && error === undefined ? undefined : !value?.refused.includes(call));
  return <Allowed.Provider value={may}>{props.children}</Allowed.Provider>;
}

export function Rights(props: Subject & { session: Session }): JSX.Element {
  const { administrator, needed, changes } = props.session;
  if (changes && needed && !administrator) return <Asked {...props} />;
  return <Allowed.Provider value={() => changes}>{props.children}</Allowed.Provider>;
}

/** A page that is only for those who may make this call, also if its address is typed. */
export function OnlyFor(props: { call: string; children: ComponentChildren }): JSX.Element {
  const may = useContext(Allowed)(props.call);
  return may === false ? <Withheld /> : <>{may && props.children}</>;
}
