// The hand-written load that fwit is held against: it only fetches, and counts. With `measures`, it also
// asks the browser for what fwit needs: timings, a signal for timeouts, visible redirects and two headers.
onmessage = async ({ data: { bases, concurrency, warmup_ms, measured_ms, post_share, measures } }) => {
  const readTimes = (it) => [it.name, it.startTime, it.fetchStart, it.connectStart, it.connectEnd, it.requestStart,
    it.responseStart, it.responseEnd, it.serverTiming];
  if (measures) new PerformanceObserver((list) => list.getEntries().map(readTimes)).observe({ type: "resource" });
  const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  // As the engine counts: what is issued and answered within the window.
  let answers = 0;
  let from = Infinity;
  let over = false;
  const one = async (base) => {
    const needed = measures && { signal: new AbortController().signal, redirect: "manual", referrerPolicy: "no-referrer" };
    while (!over) {
      const issued = performance.now();
      const key = Math.floor(Math.random() * 1000);
      const post = Math.random() < post_share;
      const url = `${base}/db/api/v1/${post ? "set" : `get?key=stress-key-${key}`}`;
      const body = `{"key":"stress-key-${key}","value":"ABCDEFGHIJKLMNOPQR"}`;
      const own = post ? { method: "POST", body } : { cache: "no-store" };
      const response = await fetch(url, { ...own, ...needed, credentials: "omit" });
      if (measures) ["Content-Length", "X-Request-Id"].forEach((name) => response.headers.get(name));
      await response.arrayBuffer();
      if (issued >= from && !over) answers += 1;
    }
  };
  const all = Array.from({ length: concurrency }, (_, n) => one(bases[n % bases.length]));
  await sleep(warmup_ms);
  from = performance.now();
  await sleep(measured_ms);
  over = true;
  const rate = answers / ((performance.now() - from) / 1000);
  await Promise.all(all);
  postMessage(rate);
};
