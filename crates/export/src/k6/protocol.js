// ---- The protocol: requests made of templates, answers judged by rules. ----

const ENCODERS = {
  raw: (text) => text,
  url: (text) => encodeURIComponent(text).replace(/[!'()*]/g, percent),
  url_strict: (text) => encodeURIComponent(text).replace(/[!'()*.~]/g, percent),
  form: (text) => encodeURIComponent(text).replace(/[!'()~]/g, percent).replace(/%20/g, "+"),
  json: (text) => JSON.stringify(text).slice(1, -1),
  base64: (text) => encoding.b64encode(text),
  sql: (text) => text.replace(/'/g, "''"),
  number: (text) => (/0*(\d+)$/.exec(text) || ["", "0"])[1],
  xml: (text) => text.replace(/[&<>"']/g, (letter) => `&#${letter.charCodeAt(0)};`),
  typed: (text) => (bodyOf({ body: text }).json() === undefined ? JSON.stringify(text) : text),
};

const ALPHANUMERIC = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
const UNIT_MS = { ms: 1, s: 1e3, m: 6e4, h: 3.6e6, d: 8.64e7 };
const between = (min, max) => Number(min) + Math.floor(user.values() * (max - min + 1));
const uuidDigit = () => Math.floor(Math.random() * 16);
const timeMs = (offset = "0s") => Date.now() + Math.trunc(parseFloat(offset) * UNIT_MS[/[a-z]+$/.exec(offset)[0]]);

/** The placeholders other than key, value and version, by name. They take their arguments as text. */
const GENERATORS = {
  $: () => "$",
  run: () => user.run,
  uuid: () => "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx".replace(/[xy]/g, (c) => (c === "x" ? uuidDigit() : between(8, 11)).toString(16)),
  int: between,
  float: (min, max, decimals) => {
    const value = Number(min) + user.values() * (max - min);
    return decimals === undefined ? value : value.toFixed(Number(decimals));
  },
  choice: (...options) => options[between(0, options.length - 1)],
  text: (min, max = min) => Array.from({ length: between(min, max) }, () => ALPHANUMERIC[between(0, 61)]).join(""),
  now: (offset) => new Date(timeMs(offset)).toISOString(),
  now_s: (offset) => Math.floor(timeMs(offset) / 1000),
  now_ms: timeMs,
};

function generate(call) {
  const [, name, list] = /^([^(]+)\(?(.*?)\)?$/.exec(call);
  const values = list.trim() ? list.split(",").map((value) => value.trim()) : [];
  return `${GENERATORS[name.trim()](...values)}`;
}

function percent(letter) {
  return `%${letter.charCodeAt(0).toString(16).toUpperCase()}`;
}

/** `/get?key=${key|url}` as a function of what fills it. */
function template(text) {
  const parts = text.split(/\$\{([^|}]+)\|(\w+)\}/);
  return (filling) => {
    let filled = parts[0];
    for (let i = 1; i < parts.length; i += 3) {
      const value = parts[i] in filling ? filling[parts[i]] : generate(parts[i]);
      filled += (parts[i] === "$" ? value : ENCODERS[parts[i + 1]](value)) + parts[i + 2];
    }
    return filled;
  };
}

function requestOf({ method, path, body, type, headers }) {
  const all = { ...PROTOCOL.headers, ...headers };
  if (body !== undefined) all["Content-Type"] = type || all["Content-Type"] || "text/plain;charset=UTF-8";
  const [pathOf, textOf] = [template(path), template(body || "")];
  const make = (filling) => ({ method, path: pathOf(filling), body: textOf(filling) || null, headers: all });
  make.takesValue = `${path}${body}`.includes("${value|");
  return make;
}

/** How a request ended: by the first rule that fits, else by what the status means in plain HTTP. */
function judge({ rules, value, kind, key, deletes, hasKey }, answer) {
  const { status, error_code: code } = answer;
  if (!status) return code === 1050 ? "timeout" : "network";
  const hasRule = !PROTOCOL.leader && rules.some((rule) => rule.statuses(status) && !rule.statuses(999));
  if (status >= 300 && status < 400 && header(answer, "Location") && !hasRule) return "not_leader";
  const body = bodyOf(answer);
  const rule = rules.find((rule) => rule.statuses(status) && (!rule.when || holds(rule.when, body)));
  const done = rule ? rule.class === "ok" : (status >= 200 && status < 300) || status === 304;
  if (done) return value && textAt(body, value.pointer || "") === undefined ? "wrong_answer" : "ok";
  if (rule) return rule.class;
  // A write that creates needs nothing that exists: its path does not.
  const creates = kind !== "read" && !deletes && key !== "known" && key !== "forget";
  const plain = { 421: "not_leader", 429: "rate_limited" };
  const forKeys = hasKey ? { 404: creates ? "rejected" : "not_found", 409: "conflict", 412: "conflict" } : {};
  return plain[status] || forKeys[status] || (status >= 500 ? "unavailable" : status >= 400 ? "rejected" : "not_leader");
}

function ruleOf({ status, when, class: outcome }) {
  const ranges = (status || "100-999").split(",").map((part) => {
    const [from, to = from] = part.trim().split("-");
    return [from, to].map((end, i) => Number(end.trim().replace("xx", i ? "99" : "00")));
  });
  return { when, class: outcome, statuses: (s) => ranges.some(([from, to]) => from <= s && s <= to) };
}

/** An answer's body: its text, and its JSON once it is asked for; undefined where it is none. */
function bodyOf({ body }) {
  const text = body || "";
  let [parsed, json] = [false, undefined];
  const parse = () => {
    parsed = true;
    try {
      json = JSON.parse(text);
    } catch (_) {
      json = undefined;
    }
    return json;
  };
  return { text, json: () => (parsed ? json : parse()) };
}

/** Whether a condition holds for a body: for its text, or for what a pointer finds in its JSON. */
function holds(condition, body) {
  const { pointer, present, is, same_as: sameAs, starts_with: start, contains, empty } = condition;
  if (empty !== undefined) return (body.text === "") === empty;
  if (pointer === undefined) {
    if (is !== undefined) return body.text.trimEnd() === is;
    return start !== undefined ? body.text.startsWith(start) : body.text.includes(contains);
  }
  const json = body.json();
  if (json === undefined) return false;
  const found = allAt(json, pointer);
  const has = (other) => found.some((value) => JSON.stringify(value) === JSON.stringify(other));
  if (present !== undefined) return found.length > 0 === present;
  if (is === null) return found.length === 0;
  if (is !== undefined) return has(is);
  if (sameAs !== undefined) return allAt(json, sameAs).some(has);
  const texts = found.filter((value) => typeof value === "string");
  return texts.some((text) => (start !== undefined ? text.startsWith(start) : text.includes(contains)));
}

/** All values at a pointer, in which the step `*` matches any item. */
function allAt(json, pointer) {
  const children = (value, step) => (step === "*" && Array.isArray(value) ? value : [at(value, `/${step}`)]);
  const found = pointer.split("/").slice(1).reduce((values, step) => values.flatMap((value) => children(value, step)), [json]);
  return found.filter((value) => value !== undefined && value !== null);
}

/** What a JSON pointer (RFC 6901) finds; null is nothing. */
function at(json, pointer) {
  const steps = pointer.split("/").slice(1);
  const step = (found, name) => {
    const key = name.replace(/~1/g, "/").replace(/~0/g, "~");
    return found && typeof found === "object" && Object.hasOwn(found, key) ? found[key] : undefined;
  };
  const found = steps.reduce(step, json);
  return found === null ? undefined : found;
}

function textAt(body, pointer) {
  const found = pointer === "" ? body.text : at(body.json(), pointer);
  return found === undefined || typeof found === "string" ? found : JSON.stringify(found);
}

function header({ headers }, name) {
  const key = Object.keys(headers || {}).find((key) => key.toLowerCase() === name.toLowerCase());
  return key && headers[key];
}
