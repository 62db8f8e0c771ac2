// Reads a streaming or long-polling response body chunk by chunk.
export class BodyStream {
  // `onEvent(kind, text)` kinds: 0 opened; 1 a chunk; 2 failed, with the reason; 3 complete, with
  // the value of the response header `positionHeader`.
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
        this.onEvent(2, `HTTP ${response.status}`);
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
