// “ten users */”: a plan of fwit as a k6 script.
//
//     k6 run --out json=results.json.gz ten-users.k6.js
//
// Open results.json.gz in fwit, or fwit-k6-summary.json, which it writes at its end.
// An API key is taken from the environment: k6 run -e FWIT_API_KEY=…
//
// k6 does not do all that fwit does:
// - Subscribers: events are published, but the plan's 2 do not listen, and none is accounted for.
// - Cleanup: the keys that k6 writes remain.
// - Failover: if a node can't be reached, k6 neither pauses nor uses another one.
// - “abort: errors < 5%” ends the run as soon as the figure is past its limit, not only where that is certain.
// - The threshold “health = healthy”: k6 does not check its own health.
// - An operation that always fails also fails the script if it has fewer than 20 requests.
// - Leader history, elections, server metrics and load generator health are not recorded.
// - Users share nothing: each finds the leader by itself, and has its own random numbers.

import { sleep } from "k6";
import encoding from "k6/encoding";
import exec from "k6/execution";
import http from "k6/http";
import { Counter, Rate, Trend } from "k6/metrics";

// The plan, as fwit's files have it.
const PLAN = {
  "format": "fwit-plan",
  "version": 7,
  "name": "ten users */",
  "seed": 1,
  "cluster": {
    "dialect": "insi",
    "nodes": [
      {
        "name": "n1",
        "url": "http://127.0.0.1:1",
        "lanes": []
      },
      {
        "name": "n2",
        "url": "http://127.0.0.1:2",
        "lanes": []
      },
      {
        "name": "n3",
        "url": "http://127.0.0.1:3",
        "lanes": []
      }
    ]
  },
  "load": {
    "model": "closed",
    "entities": 10,
    "think_ms": 10.0,
    "think_jitter_ms": 10.0,
    "failover": true,
    "warmup_s": 1.0,
    "duration_s": 20.0,
    "timeout_ms": 2000.0,
    "stages": [
      {
        "duration_s": 11.0,
        "entities": 10.0,
        "ramp": "linear"
      },
      {
        "duration_s": 10.0,
        "entities": 5.0,
        "ramp": "step"
      }
    ]
  },
  "mix": {
    "blob_delete": 0,
    "blob_get": 0,
    "blob_set": 0,
    "bump": 1,
    "cache_set": 1,
    "delete": 1,
    "get": 1,
    "publish": 1,
    "set": 1
  },
  "keys": {
    "space": 1000,
    "known": 100,
    "value_bytes": 18
  },
  "disable_leader_stickiness": false,
  "subscribers": 2,
  "verify": false,
  "chaos": null,
  "thresholds": [
    "get.service.p95 < 50ms",
    "abort: errors < 5%",
    "rate > 200/s",
    "health = healthy"
  ]
};

// What its nodes speak (docs/reference/protocols.md of fwit).
const PROTOCOL = {
  "format": "fwit-dialect",
  "version": 7,
  "title": "fwit's demo cluster, and insi",
  "auth": {
    "header": "Authorization",
    "prefix": "Bearer "
  },
  "operations": [
    {
      "name": "set",
      "kind": "write",
      "key": "any",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/set",
        "body": "{\"key\":\"${key|json}\",\"value\":\"${value|json}\"}",
        "type": "text/plain;charset=UTF-8"
      }
    },
    {
      "name": "get",
      "kind": "read",
      "key": "known",
      "request": {
        "method": "GET",
        "path": "/db/api/v1/get?key=${key|url}"
      },
      "answers": [
        {
          "status": "200",
          "when": {
            "empty": true
          },
          "class": "rate_limited"
        }
      ],
      "value": {
        "pointer": "/data"
      }
    },
    {
      "name": "delete",
      "kind": "write",
      "key": "forget",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/delete",
        "body": "{\"key\":\"${key|json}\"}",
        "type": "text/plain;charset=UTF-8"
      }
    },
    {
      "name": "cache_set",
      "kind": "write",
      "key": "any",
      "pool": "none",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/cache/set",
        "body": "{\"key\":\"${key|json}\",\"value\":\"${value|json}\"}",
        "type": "text/plain;charset=UTF-8"
      }
    },
    {
      "name": "publish",
      "kind": "publish",
      "key": "topic",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/events",
        "body": "{\"topic\":\"${key|json}\",\"data\":${value|raw}}"
      }
    },
    {
      "name": "bump",
      "kind": "write",
      "key": "counter",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/bump",
        "body": "{\"key\":\"${key|json}\",\"value\":\"1\"}",
        "type": "text/plain;charset=UTF-8"
      }
    },
    {
      "name": "blob_set",
      "kind": "write",
      "key": "fresh",
      "pool": "blobs",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/blob/set",
        "body": "------fwit-boundary-7MA4YWxkTrZu0gW\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\n${key|raw}\r\n------fwit-boundary-7MA4YWxkTrZu0gW\r\nContent-Disposition: form-data; name=\"blob\"; filename=\"blob\"\r\nContent-Type: application/octet-stream\r\n\r\n${value|raw}\r\n------fwit-boundary-7MA4YWxkTrZu0gW--\r\n",
        "type": "multipart/form-data; boundary=----fwit-boundary-7MA4YWxkTrZu0gW"
      },
      "answers": [
        {
          "status": "400",
          "when": {
            "starts_with": "Blob already exists"
          },
          "class": "conflict"
        }
      ],
      "off_by_default": "insi has had no blob routes since December 2026"
    },
    {
      "name": "blob_get",
      "kind": "read",
      "key": "known",
      "pool": "blobs",
      "request": {
        "method": "GET",
        "path": "/db/api/v1/blob/get?key=${key|url}"
      },
      "value": {},
      "off_by_default": "insi has had no blob routes since December 2026"
    },
    {
      "name": "blob_delete",
      "kind": "write",
      "key": "forget",
      "pool": "blobs",
      "request": {
        "method": "POST",
        "path": "/db/api/v1/blob/delete",
        "body": "{\"key\":\"${key|json}\"}",
        "type": "text/plain;charset=UTF-8"
      },
      "off_by_default": "insi has had no blob routes since December 2026"
    }
  ],
  "leader": {
    "request": {
      "method": "GET",
      "path": "/db/api/v1/ping"
    },
    "recognized": {
      "pointer": "/status",
      "present": true
    },
    "name_at": "/node",
    "leads": {
      "pointer": "/role",
      "is": "leader"
    },
    "url_at": "/leader_url",
    "host_at": "/leader",
    "term_at": "/term"
  }
};

const OPERATIONS_WITH_ERROR_THRESHOLD = [];

export const options = {
  "scenarios": {
    "load": {
      "executor": "ramping-vus",
      "startVUs": 0,
      "stages": [
        {
          "duration": "11s",
          "target": 10
        },
        {
          "duration": "0s",
          "target": 5
        },
        {
          "duration": "10s",
          "target": 5
        }
      ],
      "gracefulRampDown": "7s",
      "gracefulStop": "7s"
    }
  },
  "thresholds": {
    "fwit_common_page{phase:measured}": [
      "rate<=0.5"
    ],
    "fwit_errors{phase:measured,op:bump}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured,op:cache_set}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured,op:delete}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured,op:get}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured,op:publish}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured,op:set}": [
      "rate<1"
    ],
    "fwit_errors{phase:measured}": [
      {
        "threshold": "rate<0.05",
        "abortOnFail": true,
        "delayAbortEval": "11s"
      }
    ],
    "fwit_requests{phase:measured,answered:true,op:get}": [
      "count>0"
    ],
    "fwit_requests{phase:measured,answered:true}": [
      "count>4000",
      "count>0"
    ],
    "fwit_service_with_timeouts{phase:measured,op:get}": [
      "p(95)<50"
    ]
  },
  "summaryTrendStats": [
    "count",
    "avg",
    "min",
    "p(50)",
    "p(90)",
    "p(95)",
    "p(99)",
    "p(99.9)",
    "max"
  ],
  "systemTags": [
    "method",
    "status",
    "error_code",
    "proto"
  ]
};

// ---- What is measured. Tags: op, outcome, node (the first that was asked), phase. ----

// Every request, once, however many nodes it went through. k6's own http_reqs counts each hop.
const requests = new Counter("fwit_requests");
// The share of those that failed. “Not found” and a lost compare-and-set are answers.
const errors = new Rate("fwit_errors");
// Times of answers, ms: all hops; the last one alone; all, with the time to connect.
const clusterTime = new Trend("fwit_cluster", true);
const serviceTime = new Trend("fwit_service", true);
const responseTime = new Trend("fwit_response", true);
// For latency thresholds: the same times, and for each timeout how long it waited.
const thresholdTimes = Object.fromEntries(
  ["cluster", "service", "response"]
    .filter((measure) => Object.keys(options.thresholds).some((key) => key.startsWith(`fwit_${measure}_with_timeouts`)))
    .map((measure) => [measure, new Trend(`fwit_${measure}_with_timeouts`, true)]),
);
// The share of timeouts among those.
const timeouts = new Rate("fwit_timeouts");
// The share of the successful requests that ended on a page to which all operations lead, such as a login form.
const onCommonPage = new Rate("fwit_common_page");
// Once a run, with the plan: so that fwit knows it when it opens the results.
const runs = new Counter("fwit_run");

// Whether a request failed is judged by the protocol below, not by its status alone.
http.setResponseCallback(null);

const KEY = __ENV.FWIT_API_KEY || "";
const TIMEOUT_MS = PLAN.load.timeout_ms;
const WARMUP_MS = PLAN.load.warmup_s * 1000;
const TOTAL_MS = WARMUP_MS + PLAN.load.duration_s * 1000;
const HOPS_MAX = 6;
const MAX_OTHER_PAGES = 100;
const ANSWERS = ["ok", "not_found", "conflict"];
const FAILURES = ["not_leader", "rate_limited", "rejected", "unavailable", "network", "timeout", "wrong_answer"];

const operations = PROTOCOL.operations.map((operation) => ({
  ...operation,
  weight: PLAN.mix[operation.name] || 0,
  deletes: operation.request.method === "DELETE",
  hasKey: /\$\{key\b/.test(JSON.stringify(operation.request)),
  request: requestOf(operation.request),
  rules: (operation.answers || []).concat(PROTOCOL.answers || []).map(ruleOf),
}));
const mix = operations.filter((operation) => operation.weight > 0);
const weights = mix.reduce((sum, operation) => sum + operation.weight, 0);
const whoLeads = PROTOCOL.leader && requestOf(PROTOCOL.leader.request);
const findsLeader =
  !!PROTOCOL.leader && !!(PROTOCOL.leader.leads || PROTOCOL.leader.url_at || PROTOCOL.leader.host_at);
const sticky = findsLeader && !PLAN.disable_leader_stickiness;

// k6 sums up apart only what a threshold names: an empty one asks for the sums alone.
for (const op of ["", ...mix.map(({ name }) => `,op:${name}`)]) {
  const apart = [`fwit_cluster{phase:measured${op}}`, `fwit_service{phase:measured${op}}`];
  const outcomes = ANSWERS.concat(FAILURES);
  apart.push(...outcomes.map((outcome) => `fwit_requests{phase:measured${op},outcome:${outcome}}`));
  apart.forEach((metric) => (options.thresholds[metric] = options.thresholds[metric] || []));
}

export function setup() {
  const run = Date.now().toString(36) + Math.floor(Math.random() * 1e6).toString(36);
  exec.vu.metrics.metadata.plan = JSON.stringify(PLAN);
  runs.add(1);
  delete exec.vu.metrics.metadata.plan;
  return { run, valueSeed: PLAN.value_seed || 1 + Math.floor(Math.random() * 4294967295), started: Date.now() };
}

// ---- A virtual user: one of the plan's entities. ----

let user = null;

function newUser({ run, valueSeed }) {
  const number = exec.vu.idInTest - 1;
  // Each point of --out json says whose it is.
  exec.vu.metrics.metadata.vu = `${number + 1}`;
  const nodes = PLAN.cluster.nodes.map(({ name, url, lanes }) => ({ name, url, also: lanes }));
  return {
    number,
    run,
    valueSeed,
    start: exec.scenario.startTime,
    nodes,
    home: nodes[Math.floor(dice(number, "home")() * nodes.length)],
    latch: null, // the leader, once a node has sent the user there
    lost: false, // the leader failed, and none was found since
    notBefore: 0,
    otherPages: new Map(), // for each page that redirects led to, the operations that ended there
    fresh: 0,
    published: 0,
    pools: { values: newPool(), blobs: newPool() },
    ops: dice(number, "operation"),
    keys: dice(number, `key/${valueSeed}`),
    values: dice(number, `value/${valueSeed}`),
    thinks: dice(number, "think"),
  };
}

/** One request of the plan; in a closed load, the pause after it as well. */
export default function (run) {
  const closed = PLAN.load.model === "closed";
  const { think_ms: think = 0, think_jitter_ms: jitter = 0 } = PLAN.load;
  if (!user) {
    user = newUser(run);
    // Users that begin together would march in step.
    if (closed) pause(user.thinks() * (think + jitter));
  }
  perform();
  if (closed) pause(Math.max(think + user.thinks() * jitter, user.notBefore - Date.now()));
}

/** Waits, but not beyond the end of the load. */
function pause(ms) {
  const left = user.start + TOTAL_MS - Date.now();
  sleep(Math.max(0, Math.min(ms, left)) / 1000);
}

/** Sends one operation, and follows it from node to node until one has answered. */
function perform() {
  const operation = pick();
  const issued = Date.now();
  const phase = issued - user.start < WARMUP_MS ? "warmup" : "measured";
  const spent = { duration: 0, connecting: 0 };
  if (user.lost) findLostLeader(phase, spent);
  const asked = user.latch || user.home;
  const chosen = choose(operation, issued);
  const planned = operation.request(chosen);
  const deadline = Date.now() + TIMEOUT_MS;
  let [node, request, hop, answer, outcome] = [asked, planned, 1, null, null];
  for (;;) {
    const tags = { name: operation.name, node: node.name, phase, fwit_hop: `${hop}` };
    answer = send(node, request, tags, deadline - Date.now(), spent);
    outcome = judge(operation, answer);
    if (outcome !== "not_leader" || hop === HOPS_MAX) break;
    const moved = movedRequest(node, request, answer);
    const mayNameNode = !moved && request.method === planned.method && mayNameNextNode(node, planned, answer);
    const next = mayNameNode ? leaderBeside(node, answer, planned.path, phase, spent) : node;
    if (!moved && (!next || next === node)) break;
    if (Date.now() >= deadline) {
      outcome = "timeout";
      break;
    }
    [node, request] = [next, moved || planned];
    hop += 1;
  }
  const answered = ANSWERS.includes(outcome);
  const tags = { op: operation.name, outcome, node: asked.name, phase, answered: `${answered}` };
  if (hop > 1) tags.redirected = "true";
  if (!answered) tags.why = answer.status ? `HTTP ${answer.status}` : answer.error;
  requests.add(1, tags);
  errors.add(!answered, { ...tags, own_threshold: `${OPERATIONS_WITH_ERROR_THRESHOLD.includes(operation.name)}` });
  const times = { cluster: spent.duration, service: answer.timings.duration, response: spent.duration + spent.connecting };
  if (answered) {
    clusterTime.add(times.cluster, tags);
    serviceTime.add(times.service, tags);
    responseTime.add(times.response, tags);
    if (mix.length > 1) onCommonPage.add(endsOnCommonPage(operation, planned, request), { phase });
  }
  if (answered || outcome === "timeout") addThresholdTimes(answered ? times : null, Date.now() - issued, tags);
  conclude(operation, chosen, answer, outcome, node, hop);
}

/** `times` is null after a timeout. */
function addThresholdTimes(times, waited, tags) {
  const trends = Object.entries(thresholdTimes);
  trends.forEach(([measure, trend]) => trend.add(times ? times[measure] : Math.max(waited, TIMEOUT_MS), tags));
  if (trends.length > 0) timeouts.add(!times, tags);
}

/** Whether every operation, a read included, has been redirected to the page on which this request ended. */
function endsOnCommonPage(operation, planned, last) {
  const [page, own] = [last, planned].map(({ path }) => withoutQuery(path).replace(/\/+$/, ""));
  if (page.endsWith(own)) return false;
  if (!user.otherPages.has(page) && user.otherPages.size >= MAX_OTHER_PAGES) user.otherPages.clear();
  const ended = user.otherPages.get(page) || new Set();
  user.otherPages.set(page, ended.add(operation));
  return ended.size === mix.length && mix.some(({ kind }) => kind === "read");
}

/** What the user learns from how a request ended at a node. */
function conclude(operation, chosen, answer, outcome, node, hop) {
  const pool = user.pools[operation.pool || "values"];
  const { version_at: versionAt, kind, key } = operation;
  if (outcome === "ok" && pool && key !== "counter" && key !== "topic") {
    if (key === "any" || key === "fresh") remember(pool, chosen.number);
    const version = versionAt && textAt(bodyOf(answer), versionAt);
    if (version && pool.keys.includes(chosen.number)) pool.versions[chosen.number] = version;
  }
  if (outcome === "conflict" && pool) delete pool.versions[chosen.number];
  // A number, or a date.
  const pause = [429, 503].includes(answer.status) ? header(answer, "Retry-After") : undefined;
  const seconds = Number(pause) || (Date.parse(pause) - Date.now()) / 1000;
  if (seconds > 0) user.notBefore = Date.now() + Math.min(seconds, 60) * 1000;
  // A node that carries out writes is as good as the leader, whoever leads. So is any node that
  // answers where none ever said that it leads.
  if (ANSWERS.includes(outcome) && (kind !== "read" || !user.sawLeader)) user.lost = false;
  if (!sticky) return;
  const target = user.latch || user.home;
  if (["not_leader", "unavailable", "network", "timeout"].includes(outcome)) {
    if (target === node) [user.latch, user.lost] = [null, true];
  } else if (hop > 1 && node !== target) {
    user.latch = node;
  }
}

// ---- Nodes, and which of them leads. ----

function paramsOf(url, request, tags, patience) {
  const headers = { ...request.headers };
  // As in a browser, the newer encodings need a secure origin.
  const isSecure = /^https:|^http:\/\/127\.0\.0\.1([:/]|$)/.test(addressOf(url));
  if (!header(request, "Accept-Encoding")) headers["Accept-Encoding"] = isSecure ? "gzip, deflate, br, zstd" : "gzip, deflate";
  if (KEY && PROTOCOL.auth) headers[PROTOCOL.auth.header] = authorization(PROTOCOL.auth);
  return { headers, tags, redirects: 0, timeout: Math.max(1, patience) };
}

function authorization({ prefix = "", basic }) {
  return basic ? `Basic ${encoding.b64encode(KEY)}` : prefix + KEY;
}

function send(node, request, tags, patience, spent) {
  const base = request.origin || node.url;
  const answer = http.request(request.method, base + request.path, request.body, paramsOf(base, request, tags, patience));
  spent.duration += answer.timings.duration;
  spent.connecting += answer.timings.blocked;
  return answer;
}

/** The node that a request goes on to which `node` redirected or refused; none where nobody leads. */
function leaderBeside(node, answer, path, phase, spent) {
  const location = answer.status >= 300 && answer.status < 400 && header(answer, "Location");
  if (location) return nodeAt(baseOf(location, path, node));
  const { header: name, pointer } = PROTOCOL.hint || {};
  const hint = name ? header(answer, name) : pointer && textAt(bodyOf(answer), pointer);
  const hinted = hint && nodeAt(hint);
  return hinted && hinted !== node ? hinted : findLeader(phase, spent);
}

/** Asks all nodes at once who leads. */
function findLeader(phase, spent) {
  if (!findsLeader) return null;
  const began = Date.now();
  const { method, headers, path, body } = whoLeads({});
  const asked = user.nodes.slice();
  const ask = ({ name, url }) => {
    const tags = { name: "who leads", node: name, phase, fwit_hop: "0" };
    return [method, url + path, body, paramsOf(url, { headers }, tags, Math.min(TIMEOUT_MS, 2000))];
  };
  const answers = http.batch(asked.map(ask));
  spent.duration += Date.now() - began;
  const { recognized, leads, url_at: urlAt, host_at: hostAt } = PROTOCOL.leader;
  const bodies = answers.map(bodyOf).map((body) => (!recognized || holds(recognized, body) ? body : null));
  // Before an election some nodes name nobody: an empty text.
  const says = (body) => body && leads && at(body.json(), leads.pointer || "") !== "" && holds(leads, body);
  const leader = bodies.findIndex(says);
  if (leader >= 0) {
    user.sawLeader = true;
    return asked[leader];
  }
  for (const body of bodies.filter((body) => body && urlAt)) {
    const url = textAt(body, urlAt);
    const node = url && nodeAt(url);
    if (node) return node;
  }
  for (const body of bodies.filter((body) => body && hostAt)) {
    // Of an address on another port only the host is of use, where one node has it.
    const host = hostOf(textAt(body, hostAt) || "");
    const there = user.nodes.filter((node) => host && hostOf(node.url) === host);
    if (there.length === 1) return there[0];
  }
  return null;
}

function findLostLeader(phase, spent) {
  user.latch = findLeader(phase, spent);
  user.lost = !user.latch;
  if (user.lost) {
    // An election is under way.
    sleep(0.25);
    spent.duration += 250;
  }
}

/** The node at an address. One that the plan does not name is added, where the key may go there. */
function nodeAt(text) {
  const url = addressOf(text);
  const same = (other) => addressOf(other) === url;
  const known = user.nodes.find((node) => same(node.url) || node.also.some(same));
  if (known) return known;
  if (KEY && !isTrusted(url)) return null;
  const found = { name: url, url, also: [] };
  user.nodes.push(found);
  return found;
}

function isTrusted(url) {
  const trusted = PLAN.cluster.nodes.flatMap((node) => [node.url, ...node.lanes]).concat(PLAN.cluster.trusted_origins || []);
  return trusted.some((other) => originOf(addressOf(other)) === originOf(addressOf(url)));
}

// ---- Ordinary redirects, which lead to another path instead of to the leader. ----

/** The request that follows such a redirect, or null. */
function movedRequest(node, request, answer) {
  const base = request.origin || node.url;
  const location = locationOf(answer, base + request.path);
  const method = location && methodAfterRedirect(base, request, answer.status, location);
  if (!method) return null;
  const [origin, keepsBody] = [originOf(location), method === request.method];
  const isSameOrigin = origin === originOf(base);
  if (findsLeader && (!isSameOrigin || !keepsBody || endsWithPath(location, request))) return null;
  if (!isSameOrigin && !isTrusted(origin)) return null;
  const isKept = ([name]) => (keepsBody || !/^content-/i.test(name)) && (hostOf(origin) === hostOf(base) || !/^host$/i.test(name));
  const headers = Object.fromEntries(Object.entries(request.headers).filter(isKept));
  return { method, origin, path: location.slice(origin.length) || "/", body: keepsBody ? request.body : null, headers };
}

/** Null for the same request at another node, and if following could change another resource or hide a write that was not executed. */
function methodAfterRedirect(base, request, status, location) {
  const { method, path } = request;
  const [prefix, newPath] = [base, location].map((url) => url.slice(originOf(url).length));
  const isSameOrigin = originOf(base) === originOf(location);
  const isSamePath = withoutQuery(newPath) === prefix + withoutQuery(path);
  // Behind a proxy, nodes differ only in a prefix of the path.
  const namesOtherNode = isSameOrigin ? prefix && !isSamePath && endsWithPath(location, request) : isSameRequest(location, request);
  if (namesOtherNode) return null;
  const lastSegment = (text) => withoutQuery(text).replace(/\/+$/, "").split("/").pop();
  const isSameResource = lastSegment(newPath) === lastSegment(path) && newPath.includes(path.slice(withoutQuery(path).length + 1));
  const isLoop = isSameOrigin && isSamePath && newPath.endsWith(path);
  const isRead = method === "GET" || method === "HEAD";
  if (method === "DELETE" && (!isSameResource || status === 303)) return null;
  if (method === "POST" && status === 301 && isSameResource) return null;
  const showsResult =
    status === 303 ||
    (method === "POST" && (status === 301 || status === 302)) ||
    (["PUT", "PATCH"].includes(method) && status === 302 && (!isSameResource || isLoop));
  if (showsResult && !isRead) return "GET";
  return isLoop ? null : method;
}

/** Without a leader, a redirect to any other path names no node. */
function mayNameNextNode(node, request, answer) {
  const location = locationOf(answer, node.url + request.path);
  return findsLeader || !location || isSameRequest(location, request);
}

/** The absolute address that a response to this URL redirects to. */
function locationOf(answer, url) {
  const location = [301, 302, 303, 307, 308].includes(answer.status) && (header(answer, "Location") || "").split("#")[0];
  return location && withoutDotSegments(absoluteUrl(location, url));
}

function withoutDotSegments(url) {
  const [origin, base] = [originOf(withoutQuery(url)), withoutQuery(url)];
  const segments = base.slice(origin.length).split("/").slice(1);
  const kept = [];
  for (const segment of segments) {
    if (segment === "..") kept.pop();
    else if (segment !== ".") kept.push(segment);
  }
  if ([".", ".."].includes(segments[segments.length - 1])) kept.push("");
  return `${origin}/${kept.join("/")}${url.slice(base.length)}`;
}

function absoluteUrl(location, url) {
  if (/^https?:\/\//i.test(location)) return location;
  if (location.startsWith("//")) return url.split("//")[0] + location;
  if (location.startsWith("?")) return withoutQuery(url) + location;
  return (location.startsWith("/") ? originOf(url) : withoutQuery(url).replace(/[^/]*$/, "")) + location;
}

function endsWithPath(location, { path }) {
  return withoutQuery(location).endsWith(withoutQuery(path));
}

function isSameRequest(location, request) {
  return endsWithPath(location, request) && request.path.endsWith(location.slice(withoutQuery(location).length));
}

function withoutQuery(text) {
  return text.split("?")[0];
}

// ---- Addresses. ----

/** Where a node is that a redirect leads to: the address without the request's own path. */
function baseOf(location, path, from) {
  const whole = location.startsWith("/") ? originOf(from.url) + location : location;
  const [url, own] = [whole, path].map((text) => text.split(/[?#]/)[0]);
  if (url.endsWith(own)) return url.slice(0, -own.length);
  const under = user.nodes.filter((node) => url.startsWith(`${node.url}/`)).sort((a, b) => b.url.length - a.url.length);
  return under.length > 0 ? under[0].url : originOf(url);
}

/** An address in one spelling: all names of this machine are one. */
function addressOf(text) {
  const [, scheme = "http://", host, port, path] = /^(https?:\/\/)?(\[[^\]]*\]|[^:/]*)(?::(\d+))?([^?#]*)/i.exec(text);
  const own = scheme.toLowerCase() === "https://" ? "443" : "80";
  const name = /^(localhost|127\.[\d.]+|\[::1\])$/i.test(host) ? "127.0.0.1" : host.toLowerCase();
  return scheme.toLowerCase() + name + (port && port !== own ? `:${port}` : "") + path.replace(/\/+$/, "");
}

function originOf(url) {
  return url.split("/").slice(0, 3).join("/");
}

function hostOf(text) {
  return text && addressOf(text).replace(/^https?:\/\//, "").replace(/(:\d+)?(\/.*)?$/, "");
}

// ---- What a user does next: operation, key and value. ----

function pick() {
  let roll = user.ops() * weights;
  return mix.find((operation) => (roll -= operation.weight) < 0) || mix[mix.length - 1];
}

/** The key's number and text, the value, and the version that is known of the key. */
function choose({ key, pool: poolName = "values", request }, now) {
  const pool = user.pools[poolName];
  const skewedKey = { zipfian: zipfianKey, scrambled_zipfian: scrambledKey }[PLAN.keys.distribution];
  const any = skewedKey ? skewedKey() : Math.floor(user.keys() * PLAN.keys.space);
  const place = pool && pool.keys.length > 0 ? Math.floor(user.keys() * pool.keys.length) : -1;
  let [number, version] = [any, null];
  if (key === "fresh") number = user.fresh += 1;
  if ((key === "known" || key === "forget") && place >= 0) number = pool.keys[place];
  if (pool) version = pool.versions[number];
  if (key === "forget" && place >= 0) {
    pool.keys[place] = pool.keys[pool.keys.length - 1];
    pool.keys.pop();
    pool.oldest = 0;
    if (!pool.keys.includes(number)) delete pool.versions[number];
  }
  if (key === "topic") {
    user.published += 1;
    const event = { run: user.run, publisher: user.number, seq: user.published, sent_us: (now - user.start) * 1000 };
    return { number, key: `fwit-${user.run}`, value: JSON.stringify(event), version: "0" };
  }
  const blob = key === "fresh" || (key !== "any" && poolName === "blobs");
  const { first = 0 } = PLAN.keys;
  const name = blob ? `stress-blob-${user.run}-${user.number}-${number}` : `stress-key-${user.valueSeed}-${first + number}`;
  return {
    number,
    key: key === "counter" ? `stress-counter-${user.valueSeed}-${first + (number % 100)}` : name,
    value: request.takesValue ? newValue(PLAN.keys.value_bytes) : "",
    version: version || "0",
  };
}

/** YCSB's ScrambledZipfianGenerator: one of ten billion ranks, hashed with FNV-1a. */
function scrambledKey() {
  const [unit, zeta, zeta2] = [user.keys(), 26.46902820178302, 1 + 0.5 ** 0.99];
  const eta = (1 - 2e-10 ** 0.01) / (1 - zeta2 / zeta);
  const rank = Math.floor(unit * zeta < zeta2 ? unit * zeta : 1e10 * (eta * unit - eta + 1) ** 100);
  let hash = BigInt("0xcbf29ce484222325");
  for (let i = 0; i < 8; i++) hash = BigInt.asIntN(64, (hash ^ BigInt(Math.floor(rank / 256 ** i) % 256)) * BigInt(1099511628211));
  return Math.abs(Number(hash % BigInt(PLAN.keys.space)));
}

/** A key's number, in proportion to 1 / (number + 1) ** exponent, by rejection sampling. */
function zipfianKey() {
  const { space, exponent = 0.99 } = PLAN.keys;
  const power = 1 - exponent;
  const area = power === 0 ? 1 + Math.log(space) : (space ** power - exponent) / power;
  for (;;) {
    const part = user.keys() * area;
    if (part < 1) return 0;
    const x = power === 0 ? Math.exp(part - 1) : (part * power + exponent) ** (1 / power);
    const rank = Math.min(Math.floor(x) + 1, space);
    if (user.keys() < (x / rank) ** exponent) return rank - 1;
  }
}

/** Keys that the user wrote and may ask for, the oldest leaving first, and their versions. */
function newPool() {
  return { keys: [], versions: {}, oldest: 0 };
}

function remember(pool, key) {
  if (pool.keys.length < PLAN.keys.known) {
    pool.keys.push(key);
  } else if (pool.keys.length > 0) {
    const left = pool.keys[pool.oldest];
    pool.keys[pool.oldest] = key;
    pool.oldest = (pool.oldest + 1) % pool.keys.length;
    if (!pool.keys.includes(left)) delete pool.versions[left];
  }
}

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-x";
let filler = "";

function letters(count) {
  let text = "";
  while (text.length < count) text += LETTERS[Math.floor(user.values() * 64)];
  return text;
}

/** A value that was not there before: ten new letters, and the rest from another place of one long text. */
function newValue(bytes) {
  if (bytes <= 10) return letters(bytes);
  while (filler.length < bytes) filler += letters(Math.min(4096, bytes));
  const from = Math.floor(user.values() * filler.length);
  return letters(10) + (filler.slice(from) + filler.slice(0, from)).slice(0, bytes - 10);
}

/** Random numbers below 1, the same for the same seed, user and purpose (mulberry32). */
function dice(number, purpose) {
  let state = 2166136261;
  for (const letter of `${PLAN.seed}/${number}/${purpose}`) {
    state = Math.imul(state ^ letter.charCodeAt(0), 16777619);
  }
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 15), 1 | state);
    bits = (bits + Math.imul(bits ^ (bits >>> 7), 61 | bits)) ^ bits;
    return ((bits ^ (bits >>> 14)) >>> 0) / 4294967296;
  };
}

// ---- The end: a table, and a file for fwit. ----

export function handleSummary(data) {
  const { setup_data: setup, setupData, ...rest } = data;
  // It is a summary with a plan in it, and no plan's file.
  const fwit = { version: 1, started: (setup || setupData || {}).started, plan: { ...PLAN, format: undefined } };
  const file = __ENV.FWIT_SUMMARY || "fwit-k6-summary.json";
  // The file does not depend on the table.
  let shown = "";
  try {
    shown = table(metricsOf(data));
  } catch (error) {
    shown = `\nThe table can't be made: ${error}\n`;
  }
  return { stdout: shown, [file]: JSON.stringify({ ...rest, fwit }) };
}

/** Metrics by name. With `--new-machine-readable-summary` k6 hands over a list of them. */
function metricsOf(data) {
  const list = data.results && data.results.metrics;
  if (!Array.isArray(list)) return data.metrics;
  return Object.fromEntries(list.map((metric) => [metric.name, metric]));
}

function table(metrics) {
  const rows = [["", "answers", "errors", "p50", "p95", "p99", "max"]];
  for (const name of [...mix.map(({ name }) => name), ""]) {
    const op = name && `,op:${name}`;
    const values = (metric, more = "") => {
      const found = metrics[`${metric}{phase:measured${op}${more}}`];
      return found ? found.values : { count: 0 };
    };
    const time = values("fwit_service");
    const failed = FAILURES.reduce((sum, outcome) => sum + values("fwit_requests", `,outcome:${outcome}`).count, 0);
    const ms = ["p(50)", "p(95)", "p(99)", "max"].map((at) => (time.count ? `${time[at].toFixed(1)} ms` : "–"));
    rows.push([name || "all", time.count, failed, ...ms]);
  }
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => `${row[column]}`.length)));
  const line = (row) => row.map((cell, i) => (i ? `${cell}`.padStart(widths[i]) : `${cell}`.padEnd(widths[i]))).join("  ");
  const failed = Object.entries(metrics).flatMap(([name, { thresholds }]) =>
    Object.entries(thresholds || {}).filter(([, { ok }]) => !ok).map(([text]) => `failed: ${name} ${text}`),
  );
  return ["", "Service time, without the warm-up:", ...rows.map(line), ...failed, "", ""].join("\n");
}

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
