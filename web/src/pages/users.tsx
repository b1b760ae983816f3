import type { JSX } from "preact";
import type { Effect } from "../api";
import { Act, Change } from "../change";
import { Loaded, Table, useAnswer } from "../parts";
import { t } from "../words";

interface Policy {
  resource: string;
  decision: string;
  actions: string[];
  sourceIps: string[];
  /** It comes from plain_acl.yml, and cannot be removed here. */
  default: boolean;
}

interface User {
  name: string;
  administrator: boolean;
  enabled: boolean;
  /** It is the user who looks at the page, or that of the servers. */
  protected: boolean;
  policies: Policy[];
  /** The brokers that lack the user, or have it otherwise than the first. */
  differsOn: string[];
}

function roles(): [name: string, title: string, may: string][] {
  return [
    ["team", t("Team"), t("Uses only its topics and groups: sends, consumes, and reads their dead letters")],
    ["reader", t("Reader"), t("Sees the whole cluster, and reads the messages of all topics")],
    ["operator", t("Operator"), t("Also sends messages, and changes or deletes all topics and groups")],
    ["administrator", t("Administrator"), t("Does everything, also with users, the trash and the brokers' settings")],
  ];
}

function One(props: { user: User }): JSX.Element {
  const { user } = props;
  return (
    <details>
      <summary>
        <strong>{user.name}</strong>
        <span class="soft">
          {user.administrator ? t("administrator") : `${t("Permissions")}: ${user.policies.length}`}
          {!user.enabled && ` · ${t("locked")}`}
        </span>
        {user.differsOn.length > 0 && <span class="bad wrap">{t("Missing or different on")}: {user.differsOn.join(", ")}</span>}
      </summary>
      <div>
        {!user.administrator && (
          <Table
            cards
            name={`${t("Permissions")} ${user.name}`}
            items={user.policies}
            columns={[
              { title: t("Resource"), cell: (p) => p.resource },
              { title: t("Actions"), cell: (p) => p.actions.join(", ") },
              { title: t("Decision"), cell: (p) => p.decision },
              { title: t("From addresses"), cell: (p) => p.sourceIps.join(", ") },
              {
                title: t("Remove"),
                cell: (p) => p.default ? "plain_acl.yml" : <Act key={p.resource} title={t("Remove")} call="user/disallow" given={{ name: user.name, resource: p.resource }} done={t("Done")} />,
              },
            ]}
          />
        )}
        {user.administrator ? <p class="soft">{t("No permission limits an administrator")}</p> : (
          <Change
            title={t("Add a permission")}
            call="user/allow"
            fixed={{ name: user.name, add: true }}
            fields={[
              { name: "resource", title: `${t("Resource")} (Topic:orders*, Group:*, Cluster:*)`, needed: true },
              { name: "actions", title: `${t("Actions")} (Pub, Sub, Get, List, Create, Update, Delete, All)`, needed: true },
              { name: "decision", title: t("Decision"), choices: ["Allow", "Deny"] },
              { name: "sourceIps", title: t("From addresses") },
            ]}
            done={() => t("Done")}
          />
        )}
        <Change title={t("New secret key")} call="user/change" fixed={{ name: user.name }} fields={[{ name: "secret", title: t("Secret key"), needed: true }]} done={() => t("Done")} />
        {user.protected ? <p class="soft">{t("You cannot lock or delete your own user, nor that of the servers")}</p> : (
          <>
            <Act title={user.enabled ? t("Lock") : t("Unlock")} call={user.enabled ? "user/lock" : "user/unlock"} given={{ name: user.name }} done={t("Done")} />
            <Change<Effect> title={t("Delete user")} call="user/delete" fixed={{ name: user.name }} fields={[]} preview danger typed={user.name} done={() => t("Deleted")} />
          </>
        )}
      </div>
    </details>
  );
}

export function Users(): JSX.Element {
  const answer = useAnswer<{ items: User[]; incomplete?: string }>("users", {});
  return (
    <>
      <h1>{t("Users")}</h1>
      <Change
        title={t("New user")}
        about={roles().map(([, title, may]) => <span class="role"><strong>{title}</strong> · {may}</span>)}
        call="user/create"
        fields={[
          { name: "name", title: t("Name"), needed: true },
          { name: "secret", title: t("Secret key"), needed: true },
          { name: "role", title: t("Role"), choices: roles().map(([name, title]) => [name, title]) },
          { name: "topics", title: t("Topics of the team"), example: "orders, shop-*" },
          { name: "groups", title: t("Groups of the team"), example: "billing, shop-*" },
        ]}
        done={() => t("Done")}
      />
      <Loaded answer={answer}>
        {({ items, incomplete }) => (
          <>
            {incomplete !== undefined && <p class="alarm" role="alert">{t("This list is incomplete")}: {incomplete}</p>}
            {items.map((user) => <One key={user.name} user={user} />)}
          </>
        )}
      </Loaded>
    </>
  );
}
