// Sends a request in one call from wasm, and returns its response in one callback. For the reasons,
// see "gloo-net and the load" in docs/dev/architecture.md.
const METHODS = ["GET", "POST", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS"];

// Reading stops at a body longer than this. The engine has the same limit.
const MAX_BODY_BYTES = 16 * 1024 * 1024;
// An http body whose Content-Length is at most this is read in one call. It can't decompress to more
// than MAX_BODY_BYTES, because gzip expands at most 1,032 times. Over https a browser also accepts br
// and zstd, which have no such bound, so those bodies are read in chunks.
const MAX_SHORT_BODY_BYTES = 16 * 1024;

// Reads a body to its last byte. Returns its length and, if requested, its text. A body that is too
// long has no text.
async function readBody(response, wantsText) {
  const contentLength = response.headers.get("Content-Length") ?? Infinity;
  const isShort = response.url.startsWith("http:") && Number(contentLength) <= MAX_SHORT_BODY_BYTES;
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
    if (bytes > MAX_BODY_BYTES) {
      // Do not wait for the rest.
      reader.cancel().catch(() => {});
      return { bytes, tooLong: true };
    }
    if (decoder) text += decoder.decode(value, { stream: true });
  }
  return decoder ? { bytes, text: text + decoder.decode() } : { bytes };
}

// Lines of `name:value`, for the headers that CORS exposes. The engine has the same limits.
function listHeaders(response) {
  const lines = Array.from(response.headers, ([name, value]) => `${name}:${value.slice(0, 256)}\n`);
  return lines.slice(0, 100).join("");
}

function randomHex(bytes) {
  const random = crypto.getRandomValues(new Uint8Array(bytes));
  return Array.from(random, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export class JsFetchClient {
  // `done(slot, generation, status, bytes, extra)` is called once per request. Status 0 means no
  // response; `extra` is undefined for a plain response. Nodes may name the leader in the header
  // `hintHeader`, and the request in `idHeader`. With `traces`, each request begins a trace.
  constructor(done, hintHeader, idHeader, traces) {
    this.done = done;
    this.hintHeader = hintHeader;
    this.idHeader = idHeader;
    this.traces = traces;
    // One per slot, reused until it aborts a request.
    this.controllers = [];
    // For each slot, the status of a response whose headers have arrived, or else 0.
    this.statuses = [];
  }

  // Few requests have `extras`: a binary body or undefined, then the names of headers to return.
  // All headers are returned from the time `listFromMs` on, and for an error if `listsForError`.
  async send(slot, generation, url, method, headers, body, extras, textFrom, follow, usesCache, listFromMs, listsForError) {
    const { signal } = (this.controllers[slot] ??= new AbortController());
    this.statuses[slot] = 0;
    let status = 0;
    let bytes = 0;
    let extra;
    const trace = this.traces ? randomHex(16) : null;
    if (trace) {
      headers = new Headers(headers);
      headers.set("traceparent", `00-${trace}-${randomHex(8)}-01`);
    }
    // The browser captures a stack trace for each fetch. After this await it has only one frame.
    await undefined;
    try {
      const response = await fetch(url, {
        method: METHODS[method],
        headers,
        body: extras?.[0] ?? body,
        signal,
        // Identical GETs wait for each other in the default mode (the cache's lock); in all other
        // modes the browser sends a CORS preflight each time.
        cache: usesCache ? "default" : "no-store",
        redirect: follow ? "follow" : "manual",
        credentials: "omit",
        // Saves a header, and the nodes need not know the page's address.
        referrerPolicy: "no-referrer",
      });
      if (response.type === "opaqueredirect") {
        // The browser exposes no details of a redirect that it does not follow.
        this.done(slot, generation, 0, 0, { redirect: true });
        return;
      }
      // After an abort, the slot belongs to another request.
      if (!signal.aborted) this.statuses[slot] = response.status;
      // Always read to the last byte, but decoded only when the text is wanted.
      const wantsText = response.status >= textFrom;
      const content = await readBody(response, wantsText);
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
      // fwit-gateway reports the target of a node's redirect in this header.
      const leader = status >= 400 ? response.headers.get("Fwit-Leader") : null;
      if (leader !== null) extra = { ...extra, leader, replacedRedirect: response.headers.get("Fwit-Redirect") ?? undefined };
      if (this.hintHeader) {
        extra = { ...extra, hint: response.headers.get(this.hintHeader) ?? undefined };
      }
      if (extras?.length > 1) {
        extra = { ...extra, captured: extras.slice(1).map((name) => response.headers.get(name) ?? "") };
      }
      const id = trace ?? response.headers.get(this.idHeader);
      if (id !== null) extra = { ...extra, id };
      if (performance.now() >= listFromMs || (listsForError && status >= 400)) {
        extra = { ...extra, headers: listHeaders(response) };
      }
      if (status === 429 || status === 503) {
        extra = { ...extra, retryAfter: response.headers.get("Retry-After") ?? undefined };
      }
    } catch (error) {
      extra = { text: error?.message };
    }
    this.done(slot, generation, status, bytes, extra);
  }

  // Ignore responses after close.
  close() {
    this.done = () => {};
  }

  status(slot) {
    return this.statuses[slot];
  }

  abort(slot) {
    this.controllers[slot]?.abort();
    this.controllers[slot] = undefined;
  }
}

// Reads a streaming or long-polling response body chunk by chunk.
export class BodyStream {
  // `onEvent(kind, text)` kinds: 0 opened; 1 a chunk; 2 failed, with the reason; 3 complete, with
  // the value of the response header `positionHeader`; 4 refused, with the status.
  constructor(url, post, headers, body, lastEventId, positionHeader, onEvent) {
    this.onEvent = onEvent;
    this.controller = new AbortController();
    this.read(url, post, headers, body, lastEventId, positionHeader);
  }

  async read(url, post, planHeaders, body, lastEventId, positionHeader) {
    try {
      const headers = new Headers(planHeaders);
      if (lastEventId) headers.set("Last-Event-ID", lastEventId);
      const response = await fetch(url, {
        method: post ? "POST" : "GET",
        headers,
        body,
        signal: this.controller.signal,
        cache: "no-store",
        // The API key must only be sent to the plan's own nodes.
        redirect: "error",
        credentials: "omit",
        referrerPolicy: "no-referrer",
      });
      // 304: there is nothing new.
      if (!response.ok && !(positionHeader !== undefined && response.status === 304)) {
        this.onEvent(4, String(response.status));
        this.controller.abort();
        return;
      }
      this.onEvent(0, "");
      const decoder = new TextDecoder();
      for (const reader = response.body?.getReader(); reader; ) {
        const { done, value } = await reader.read();
        if (done) break;
        this.onEvent(1, decoder.decode(value, { stream: true }));
      }
      // Report the position last, so that an interrupted response is requested again.
      this.onEvent(3, (positionHeader && response.headers.get(positionHeader)) || "");
    } catch (error) {
      this.onEvent(2, error?.message ?? "");
    }
  }

  // Ignore events after close.
  close() {
    this.onEvent = () => {};
    this.controller.abort();
  }
}
