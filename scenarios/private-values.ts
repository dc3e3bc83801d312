/**
 * Which of a user's values records may have. A list of secret names would always miss one, so this lists what is
 * harmless: names, paths, numbers, and the words that a schema offers. Everything else is private.
 */
import { isSecretHeader, keysIn } from "./headers.ts";
import { placeholder, shownUrl } from "./passwords.ts";
import type { Path } from "./yaml-tree.ts";

const masked = "***";

/** Settings whose value names something on the platform, or one of a few ways to do something. Plurals count too. */
const nameKeys = new Set(
  `account acl action address alarm alert allow broker bucket bystander chaos cidr clientid cluster clusterid clusteruid
  command container context count cursor database deployment device direction domain domainname endpoint equals
  external externaltarget extranamespace feature file flag folder function group header host hostheader hostname id image index instance interface is items job kind
  kmskeyid machine method mode name namespace namespaceuid next node notrole notzone noun object of owner path pattern pod port
  prefix profile protocol proxies proxy queue readfrom region registry resource restartedby role run schema scope server
  servername service serviceaccount snapshot stat stream subject table target timezone to topic type unit upstream uri url
  user username volume volumepath why workload zone`.split(/\s+/),
);
/** Mappings from the platform's names to its names. Masking a label's value would hide targets from their undo. */
const nameMaps = /^(?:labels?|tags|volumeTags|(?:otherS|s)ubnets|dimensions|nodeSelector|requests|limits|roles)$/;
/** What is sent or awaited is content, whatever the keys inside of it are called. */
const contentKeys = /^(?:expect|refusal|body|json|payload|data|env|params|queries)$/;

/** Such as `200ms`, `>= 3`, `50%` or `256MiB`. Many digits in a row may be a PIN. */
const quantity = /^(?:[<>=!]=? *)?-?\d{1,5}(?:\.\d+)?(?: ?[a-z%]{1,4}(?:\/[a-z]{1,3})?)?$/i;
const address = /^\d{1,3}(?:\.\d{1,3}){3}(?::\d{1,5})?$/;

/** The name of the header that a setting belongs to. It is empty for a plugin's headers that are not a mapping. */
export function headerOf(setting: Path): string | undefined {
  const at = setting.findIndex((key) => /(?:^|_)headers$/.test(String(key)));
  return at === -1 ? undefined : typeof setting[at + 1] === "string" ? setting.slice(at + 1).join(".") : "";
}

/**
 * A setting's text as records may have it.
 *
 * @param setting its path in a probe, a fault or a section of the environment
 */
export function shownText(setting: Path, text: string): string {
  const header = headerOf(setting);
  if (header !== undefined) return isSecretHeader(header, text) ? masked : text;
  if (placeholder.test(text) || quantity.test(text) || address.test(text)) return text;
  const keys = setting.filter((key) => typeof key === "string");
  if (keys.some((key) => contentKeys.test(key))) return masked;
  if (keys.slice(0, -1).some((key) => nameMaps.test(key))) return text;
  const key = keys.at(-1) ?? "";
  const isName = [key, key.replace(/e?s$/, ""), key.replace(/s$/, "")].some((one) => nameKeys.has(one.toLowerCase()));
  return isName || nameMaps.test(key) || /[a-z](?:Name|Url|Path|Arn)s?$/.test(key) ? shownUrl(text) : masked;
}

/** A body may be an upload of many megabytes, on which the patterns below would overflow the stack. */
const maxSearchedLength = 256 * 1024;

/** The values in a URL's query, a JSON document or a form, each of which a server may echo by itself. */
export function partsOf(whole: string): string[] {
  const text = whole.slice(0, maxSearchedLength);
  const inJson = [...text.matchAll(/"((?:[^"\\]|\\.)*)"(\s*:)?/g)].flatMap(([, value, colon]) => (colon ? [] : value!));
  const query = /^[^?\s"]*\?([^#]*)/.exec(text)?.[1] ?? (/^[\w.[\]-]+=/.test(text) ? text : "");
  return [...inJson, ...new URLSearchParams(query).values()].filter((part) => !placeholder.test(part));
}

/** Programs whose operands are all paths or names. */
const takeNames = /^(?:cat|chmod|cp|kill|killall|ln|ls|mkdir|mv|pgrep|pkill|rm|rmdir|service|systemctl|test|touch)$/;
/** Programs whose first operand is a subcommand. */
const takeSubcommand =
  /^(?:argocd|aws|az|cargo|crictl|docker|eksctl|etcdctl|firedrill|flux|gcloud|git|go|helm|helmfile|istioctl|just|k6|kops|kubeadm|kubectl|kustomize|linkerd|make|mvn|nomad|npm|npx|oc|patronictl|pnpm|podman|pulumi|talosctl|terraform|terragrunt|tofu|yarn)$/;
/** Options whose value is a name or a path. Single letters mean something else to each program. */
const nameOption =
  /^--(?:cluster|container|context|filename|host|instance-ids?|kubeconfig|name|namespace|port|profile|region|replicas|selector|timeout|zone)$/;
/** What scripts are told to do, and the ids of instances. */
const ordinary =
  /^(?:is-)?(?:on|off|up|down|start|stop|restart|status|check|pause|resume|enable|disable|add|remove|undo|true|false|yes|no|i-[\da-f]{1,17})$/;
const script = /^[\w./-]+\.(?:(?:ba|z)?sh|py|rb|pl|[cm]?[jt]s|ya?ml|json|sql)$/;
const isPath = (word: string): boolean => /^\.{0,2}\/[\w./-]*$/.test(word) && keysIn(word).length === 0;

/**
 * A command as records may have it: its program and subcommand, the names of its options, and those arguments that are
 * known to be paths, names or small numbers.
 */
export function shownCommand([program = "", ...args]: readonly string[]): string[] {
  const name = program.split("/").at(-1)!;
  const isKubectl = name === "kubectl";
  const isOperand = (index: number): boolean =>
    !args[index]!.startsWith("-") && !/^-[^=]*$/.test(args[index - 1] ?? "");
  const operands = args.flatMap((_word, index) => (isOperand(index) ? index : []));
  const subcommands = takeSubcommand.test(name) ? operands.slice(0, name === "aws" ? 2 : 1) : [];
  const shownValue = (word: string, option: string): string => {
    if (/^\$(?:names?|ids|address|namespace|port)$/.test(word)) return word;
    if (/^https?:\/\/\S+$/.test(word)) return shownUrl(word);
    const isName = nameOption.test(option) || (isKubectl && /^-[nl]$/.test(option));
    // An option that isn't known may take a password, which can look like anything.
    if (isName || takeNames.test(name) || /^\d{0,3}(?:\.\d{1,3})?[smh]?$/.test(word)) return word;
    const isObject = isKubectl && option === "" && /^[a-z.]+\/[a-z][a-z\d.-]*$/.test(word);
    return isObject || ordinary.test(word) || address.test(word) || isPath(word) || script.test(word) ? word : masked;
  };
  const shown = args.map((word, index) => {
    const [, option, value] = /^(--[a-z][a-z\d-]*|-[a-z]|--)(?:=(.*))?$/is.exec(word) ?? [];
    if (option !== undefined) return value === undefined ? word : `${option}=${shownValue(value, option)}`;
    if (subcommands.includes(index) && /^[a-z][a-z\d-]{0,39}$/.test(word)) return word;
    return shownValue(word, isOperand(index) ? "" : (args[index - 1] ?? ""));
  });
  return [program, ...shown];
}

export function hasPrivateArguments(words: readonly string[]): boolean {
  return shownCommand(words).some((word, index) => word !== words[index]);
}
