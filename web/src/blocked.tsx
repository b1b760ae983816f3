/** The blocked queues of a group, each with the change that lets it go on. */
import type { JSX } from "preact";
import type { Group } from "./api";
import { Form } from "./change";
import { count, exactDuration } from "./format";
import { link, Name } from "./parts";
import { t } from "./words";

const MINUTE = 60_000;

export function Blocked(props: { group: Group }): JSX.Element {
  const { name, queues } = props.group;
  return (
    <>
      {queues.map(({ topic, broker, id, blocked }) => blocked !== undefined && (
        <section key={`${topic} ${broker} ${id} ${blocked.offset}`}>
          <p class="note wrap">
            {t("A message blocks a queue")}: <a href={link("messages", { topic, id: blocked.id })}>{blocked.id}</a>
            {" · "}{t("Topic")}: <Name text={topic} /> · {t("Queue")}: {broker}:{id} · {t("Offset")}: {count(blocked.offset)}
            {" · "}{t("Client")}: {blocked.consumer} · {exactDuration(blocked.ms - (blocked.ms % MINUTE))}
          </p>
          {blocked.wantedBy && <p class="wrap">{t("This client's filter rejects the message, which waits for")}: {blocked.wantedBy}</p>}
          <Form
            title={t("Make it a dead letter")}
            call="group/skip"
            fields={[]}
            fixed={{ group: name, id: blocked.id, offset: blocked.offset }}
            preview
            done={() => t("It is a dead letter now")}
          />
        </section>
      ))}
    </>
  );
}
