/** The server's sentences in Chinese: events and troubles from the server's tables, and reasons by their patterns. What is missing stays English. */
import type { Happening, Health } from "./api";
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

/** Reasons of the server, which are values of both. */
const reasons: Record<string, string> = {
  "the name server {0}": "NameServer {0}",
  "the broker {0}": "Broker {0}",
  "the controller {0}": "Controller {0}",
  "the number of in-sync replicas is not enough: {0} of {1} (minInSyncReplicas)": "同步副本数不足：{0}/{1}（minInSyncReplicas）",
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

/** What happened, and what to do. */
export function eventTexts(event: Happening): [text: string, mend: string] {
  const chinese = currentLanguage() === "en" ? undefined : events[event.event];
  return chinese === undefined ? [readable(event.text), event.mend] : [readable(fill(chinese[0], event.words)), chinese[1]];
}

/** What "crocket doctor" has found, and what to do. */
export function findingTexts(finding: Health["findings"][number]): [text: string, mend: string] {
  const chinese = currentLanguage() === "en" ? undefined : troubles[finding.name];
  return chinese === undefined ? [finding.text, finding.mend] : [fill(chinese[0], finding.words), fill(chinese[1], finding.words)];
}
