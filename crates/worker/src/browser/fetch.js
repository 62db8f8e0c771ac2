// Sends a whole request in one call from wasm, and brings its answer in one call back. To hand
// promises, closures and strings over one by one would cost a tenth of the requests that a page can
// send.
const METHODS = ["GET", "POST", "PUT", "DELETE", "PATCH", "HEAD"];

// A body longer than this is given up. The engine names the same number.
const BODY_MAX = 16 * 1024 * 1024;
// An http body that is announced as no longer than this is read in one go: it can't unfold to more
// than BODY_MAX, because gzip makes at most 1,032 bytes of one. Over https a browser also accepts br
// and zstd, which have no such bound, so those bodies are read by pieces.
const SHORT = 16 * 1024;

// Reads a body to its last byte. Returns its length and, where it is wanted, its text; nothing of
// one that is too long.
async function read(response, wantsText) {
  const announced = response.headers.get("Content-Length") ?? Infinity;
  const isShort = response.url.startsWith("http:") && Number(announced) <= SHORT;
  if (!response.body || isShort) {
    if (!wantsText) return { bytes: (await response.arrayBuffer()).byteLength };
    return { bytes: 0, text: await response.text() };
  }
  const reader = response.body.getReader();
  const decoder = wantsText ? new TextDecoder() : undefined;
  let bytes = 0;
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    bytes += value.length;
    if (bytes > BODY_MAX) {
      // The rest is not waited for.
      reader.cancel().catch(() => {});
      return { bytes, tooLong: true };
    }
    if (decoder) text += decoder.decode(value, { stream: true });
  }
  return decoder ? { bytes, text: text + decoder.decode() } : { bytes };
}

// Whether an http address has a name that is not this machine's.
function isNamedHttp(url) {
  const host = /^http:\/\/([^/:]+)/.exec(url)?.[1];
  return host !== undefined && !/^[\d.]+$|^\[|(^|\.)localhost$/.test(host);
}

// So many random bytes as hexadecimal digits.
function hex(bytes) {
  const random = crypto.getRandomValues(new Uint8Array(bytes));
  return Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export class RequestSender {
  // `done(slot, generation, status, bytes, extra)` is called with each answer. Status 0 means that
  // there was none; `extra` is undefined for a plain answer. Nodes may name the leader in the header
  // `hintHeader`, and the request in `idHeader`. With `traces`, each request begins a trace.
  constructor(done, hintHeader, idHeader, traces) {
    this.done = done;
    this.isSecure = globalThis.origin?.startsWith("https:");
    this.hintHeader = hintHeader;
    this.idHeader = idHeader;
    this.traces = traces;
    // One for each slot; it is used again until it aborts something.
    this.controllers = [];
  }

  async send(slot, generation, url, method, headers, body, textFrom, follow, keeps) {
    const { signal } = (this.controllers[slot] ??= new AbortController());
    let status = 0;
    let bytes = 0;
    let extra;
    const trace = this.traces ? hex(16) : null;
    if (trace) {
      headers = new Headers(headers);
      headers.set("traceparent", `00-${trace}-${hex(8)}-01`);
    }
    // The browser records the stack of a fetch: after this line it is one frame, not the engine's.
    await undefined;
    try {
      const response = await fetch(url, {
        method: METHODS[method],
        headers,
        body,
        signal,
        // Identical GETs wait for each other in the default mode (the cache's lock); in all other
        // modes the browser asks for leave (CORS preflight) each time.
        cache: keeps ? "default" : "no-store",
        redirect: follow ? "follow" : "manual",
        credentials: "omit",
        // One header less to send; the nodes need not know the page.
        referrerPolicy: "no-referrer",
        // Lets Chromium ask an http address in the local network by its name.
        targetAddressSpace: this.isSecure && isNamedHttp(url) ? "local" : undefined,
      });
      if (response.type === "opaqueredirect") {
        // The browser tells no more of a redirect that it does not follow.
        this.done(slot, generation, 0, 0, { redirect: true });
        return;
      }
      // Always read to the last byte, but decoded only when the text is wanted.
      const wantsText = response.status >= textFrom;
      const content = await read(response, wantsText);
      bytes = content.bytes;
      if (wantsText) {
        const maxAge = response.headers.get("Access-Control-Max-Age") ?? undefined;
        extra = { text: content.text, maxAge };
      }
      if (content.tooLong) extra = { ...extra, tooLong: true };
      status = response.status;
      if (response.redirected) {
        const servedBy = response.headers.get("X-Served-By") ?? undefined;
        extra = { ...extra, url: response.url, servedBy };
      }
      // Where fwit-gateway names the leader to which a node redirects.
      const leader = status >= 400 ? response.headers.get("Fwit-Leader") : null;
      if (leader !== null) extra = { ...extra, leader };
      if (this.hintHeader) {
        extra = { ...extra, hint: response.headers.get(this.hintHeader) ?? undefined };
      }
      const id = trace ?? response.headers.get(this.idHeader);
      if (id !== null) extra = { ...extra, id };
      if (status === 429 || status === 503) {
        extra = { ...extra, retryAfter: response.headers.get("Retry-After") ?? undefined };
      }
    } catch (error) {
      extra = { text: error?.message };
    }
    this.done(slot, generation, status, bytes, extra);
  }

  // Requests that end later have nobody to tell.
  close() {
    this.done = () => {};
  }

  abort(slot) {
    this.controllers[slot]?.abort();
    this.controllers[slot] = undefined;
  }
}
