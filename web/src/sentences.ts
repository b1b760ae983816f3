/** The server's sentences in Chinese: events and troubles from the server's tables, and reasons by their patterns. What is missing stays English. */
import type { Finding, Happening } from "./api";
import { time } from "./format";
import table from "./history.def";
import listed from "./troubles.def";
import { currentLanguage } from "./words";

/** Events by their names: the table has both languages. */
const events: Record<string, [text: string, mend: string]> = {};
for (const [, name = "", text = "", mend = ""] of table.matchAll(/^EVENT\(\w+, *"(.*?)".*\n *"(.*?)", "(.*?)"\)$/gm)) events[name] = [text, mend];

/** Troubles by their names, in the same way. */
const troubles: Record<string, [text: string, mend: string]> = {};
for (const [, name = "", text = "", mend = ""] of listed.matchAll(/^TROUBLE\(\w+, *"(.*?)".*\n.*\n.*\n *"(.*)",\n *"(.*)"\)$/gm)) troubles[name] = [text, mend];

/** Which value of a trouble names a consumer group. */
const groupPlaces = new Map([...listed.matchAll(/^TROUBLE\(\w+, *"(.*?)".*\n.*?(?<!replica |producer of the )group \{(\d)\}/gm)].map(([, name, place]) => [name, Number(place)]));

export function groupOf(finding: Finding): string | undefined {
  return finding.words[groupPlaces.get(finding.name) ?? -1];
}

/** Reasons of the server, which are values of both. */
const reasons: Record<string, string> = {
  "the name server {0}": "NameServer {0}",
  "the broker {0}": "Broker {0}",
  "the controller {0}": "Controller {0}",
  "the number of in-sync replicas is not enough: {0} of {1} (minInSyncReplicas)": "同步副本数不足：{0}/{1}（minInSyncReplicas）",
  "topic {0} within {1}; group {2} holds most of it: {3}": "主题 {0}，{1} 之内；消费组 {2} 占用最多：{3}",
  "topic {0} within {1}; its delayed messages take {2}": "主题 {0}，{1} 之内；其延迟消息占用 {2}",
  "topic {0} within {1}; the retries of group {2} take {3}": "主题 {0}，{1} 之内；消费组 {2} 的重试消息占用 {3}",
  "topic {0} within {1}; the dead letters of group {2} take {3} until you resend or purge them": "主题 {0}，{1} 之内；消费组 {2} 的死信占用 {3}，直到重发或清除为止",
  "topic {0} within {1}; its retention keeps {2}": "主题 {0}，{1} 之内；其保留时间内的消息占用 {2}",
  "topic {0} within {1}; no group reads its {2}": "主题 {0}，{1} 之内；其 {2} 消息没有消费组读取",
  "unread messages: {0}, as no group reads the topic": "未读消息：{0}，因为没有消费组读取该主题",
  "unread messages: {0}; dead letters: {1}": "未读消息：{0}；死信：{1}",
  "unread messages: {0}": "未读消息：{0}",
  "it got messages in the last 5 minutes. Stop its producers first: they may create it again, without its settings": "它在最近 5 分钟内收到过消息。请先停止其生产者，否则它们可能重新创建该主题，且不带原有设置",
  "group {0} has running consumers, which would create it again, without its pause and limits. Stop them first": "消费组 {0} 有正在运行的消费者，它们会重新创建该消费组，且不带暂停和限制设置。请先停止它们",
  "messages of topic {0} that are older than the new retention go, consumed or not. Unread, of any age: {1}": "主题 {0} 中超过新保留时间的消息将被删除，无论是否已消费。未读消息（不论时间）：{1}",
  "messages of topic {0} that all its groups have read can go sooner, so nobody can read them again": "主题 {0} 中所有消费组都已读取的消息可能会提前删除，之后无法再次读取",
  "messages of topic {0} that are older than the new retention go, consumed or not": "主题 {0} 中超过新保留时间的消息将被删除，无论是否已消费",
  "with another number of queues, keys move to other queues: new messages of topic {0} can overtake unread ones of their key": "队列数改变后，分片键会落到其他队列：主题 {0} 的新消息可能越过同一分片键的未读消息",
  "once topic {0} is not ordered, keys move to other queues while a broker is down": "主题 {0} 不再是顺序主题后，Broker 宕机期间分片键会落到其他队列",
  "after the last retry, ordered consumers go on with the next message": "最后一次重试之后，顺序消费者会继续处理下一条消息",
  "programs that still have the old secret of user {0} are refused at once": "仍使用用户 {0} 旧密钥的程序会立即被拒绝",
  "you sign as {0}, and would be locked out halfway: sign as another user": "你正以 {0} 登录，此操作会把你自己锁在外面：请用其他用户登录",
  "topic {0} has no message {1}": "主题 {0} 中没有消息 {1}",
  "a message needs a body": "消息体不能为空",
  "dead letter {0} has been resent already, or dropped": "死信 {0} 已被重发或放弃",
  "nothing was skipped: the group has got past the message meanwhile": "未跳过任何消息：消费组已在此期间越过该消息",
  "{0} keeps no trash (deleteGraceHours), so this cannot be undone": "{0} 未启用回收站（deleteGraceHours），此操作无法撤销",
  "there is no user with this name and secret": "用户名或密钥错误",
  "too many failed logins from this address: try again in a minute": "该地址登录失败次数过多，请一分钟后重试",
  "topic {0} exists already": "主题 {0} 已存在",
  "group {0} exists already": "消费组 {0} 已存在",
  "user {0} exists already": "用户 {0} 已存在",
  "a team's user needs its topics or its groups": "团队用户需要填写其主题或消费组",
  "only the role team is limited to topics and groups: choose it, or leave them out": "只有“团队”角色才限定主题和消费组：请选择该角色，或将它们留空",
  "topic {0} has no readable queue on a broker named {1}": "主题 {0} 在名为 {1} 的 Broker 上没有可读队列",
  "topic {0} has no readable queue {1}; its page lists its queues": "主题 {0} 没有可读的队列 {1}；主题页面列出了它的队列",
  "an offset counts in one queue of one broker: name the broker, too": "位点属于某个 Broker 上的某个队列：请同时填写 Broker",
  "the disk is full": "磁盘已满",
  "a disk error stopped the store": "磁盘错误导致存储停止",
  "the consume queues are being rebuilt from the commit log": "正在从提交日志重建消费队列",
  "consume queues cannot be written": "消费队列无法写入",
  "the key index cannot be written": "Key 索引无法写入",
  "this broker is a slave: messages go to its master": "该 Broker 为从节点，消息应发往主节点",
  "the store is stopping": "存储正在停止",
  "no member has read yet": "尚无消费者读取",
  "its base group does not exist": "其基线消费组不存在",
  "its base group is a lane": "其基线消费组本身是泳道",
  "lanes do not work with static, compaction and system topics": "泳道不支持静态主题、压缩主题和系统主题",
  "the broker has too many lanes": "该 Broker 上的泳道过多",
  "it or its base group consumes in order": "它或其基线消费组是顺序消费",
  "it or its base group consumes by broadcast": "它或其基线消费组是广播消费",
  "it or its base group uses a filter server": "它或其基线消费组使用过滤服务器",
  "its base group reads no retry topic, as with lite pull consumers": "其基线消费组不读取重试主题（如 Lite Pull 消费者）",
};

/** Words may be sentences themselves, such as the reason of a refusal. */
function fill(pattern: string, words: string[]): string {
  return pattern.replace(/\{(\d)\}/g, (_, i: string) => sentence(words[Number(i)] ?? ""));
}

/** Patterns in which {0}, {1} ... may be any text. */
const patterns = Object.keys(reasons).map((text) => new RegExp(`^${text.replace(/[.()?]/g, "\\$&").replace(/\{\d\}/g, "(.+?)")}$`, "s"));

export function sentence(text: string): string {
  if (currentLanguage() === "en") return text;
  for (const [i, chinese] of Object.values(reasons).entries()) {
    const found = patterns[i]?.exec(text);
    if (found) return fill(chinese, found.slice(1));
  }
  return text;
}

/** Settings have moments in ms. */
function readable(text: string): string {
  return text.replace(/(?<==)\d{13}\b/g, (ms) => time(Number(ms)));
}

/** The words of src/serve/remoting/change_note.c. */
const verbs = new Map([["created", "创建"], ["changed", "修改"], ["created or changed", "创建或修改"], ["deleted", "删除"], ["purged", "清空"]]);
const actions = new Map([
  ["offsets reset", "重置位点"], ["offsets copied", "复制位点"], ["start set", "设置起始位点"], ["message skipped", "跳过消息"],
  ["retained messages given up", "放弃保留的消息"], ["secrets", "密钥"],
]);
const objects: [RegExp, string][] = [
  [/^topic /, "主题 "], [/^group /, "消费组 "], [/^user /, "用户 "], [/^permissions (?:of )?(.*)/, " $1 的权限"], [/^the configuration of (.*)/, " $1 的配置"],
  [/ and (\d+) more$/, " 及另外 $1 个"], [/^(\d+) more$/, "另外 $1 项"],
];

function changeInChinese([who = "", what = "", how = ""]: string[]): string {
  const [first = "", ...rest] = how.split(", ");
  const values = (verbs.has(first) ? rest : [actions.get(first) ?? first, ...rest]).map((one) => one.replace(/ removed$/, " 已移除")).join(", ");
  const object = objects.reduce((text, [english, chinese]) => text.replace(english, chinese), what);
  return `${who} ${verbs.get(first) ?? "修改"}了${object}${first === "purged" ? " 的消息" : ""}${values && "："}${values}`;
}

/** What happened, and what to do. */
export function eventTexts(event: Happening): [text: string, mend: string] {
  const chinese = currentLanguage() === "en" ? undefined : events[event.event];
  if (chinese === undefined) return [readable(event.text), event.mend];
  return [readable(event.event === "changed" ? changeInChinese(event.words) : fill(chinese[0], event.words)), chinese[1]];
}

/** What "crocket doctor" has found, and what to do. */
export function findingTexts(finding: Finding): [text: string, mend: string] {
  const chinese = currentLanguage() === "en" ? undefined : troubles[finding.name];
  return chinese === undefined ? [finding.text, finding.mend] : [fill(chinese[0], finding.words), fill(chinese[1], finding.words)];
}
