// Service worker for offline use. The build's files come from the cache, and files that change come from the network
// first. Static routes let all other requests bypass it. The web workers, which send the load, use workers.js instead.
const BUILD = "@BUILD@";
// Immutable files.
const FILES = @FILES@;
const SLASH = "@AT@/slash.js";
// Files that change: from the network, or from the cache if the host does not deliver them.
const PAGES = ["./"];
const MANUAL = @MANUAL@;
const LIST = "runs/index.json";
// The newest published files are cached at once, and the others when they are opened.
const MAX_PRECACHED_RUNS = 20;
// After this time without a response, a cached copy is used.
const MAX_WAIT_MS = 3000;

const FOLDER = new URL("./", location).href;
// Other pages on this host, including other copies of fwit, have their own caches.
const CACHE_PREFIX = `fwit ${FOLDER} `;
const CACHE = CACHE_PREFIX + BUILD;

const route = (pathname, source, condition) => ({
  condition: { ...condition, requestMethod: "GET", urlPattern: new URLPattern({ pathname, baseURL: FOLDER, search: "*" }) },
  source,
});

const RUNS = new URL("runs/", FOLDER).href;

// Some hosts redirect x.html to x, so both have one copy.
const cacheKey = (url) => url.split(/[?#]/)[0].replace(/(\/)index\.html$|\.html$/, "$1");

// A response that was redirected can't answer a navigation, but a copy of it can.
const cacheManualPage = async (cache, path) => {
  const url = new URL(path, FOLDER).href;
  const response = await fetch(url, { cache: "no-cache" });
  if (response.ok) await cache.put(cacheKey(url), new Response(response.body, response));
};

// A damaged list or a missing file must not keep the page itself from working offline.
const cachePublishedRuns = async (cache) => {
  const { runs } = await (await cache.match(LIST)).json();
  const urls = runs.slice(0, MAX_PRECACHED_RUNS).map(({ file }) => new URL(file, RUNS).href);
  const own = urls.filter((url) => url.startsWith(RUNS));
  await Promise.allSettled(own.map((url) => cache.add(new Request(url, { cache: "no-cache" }))));
};

const install = async (event) => {
  await event.addRoutes([
    route(`${BUILD}/*`, { cacheName: CACHE }),
    route(SLASH, { cacheName: CACHE }),
    ...[...PAGES, "index.html"].map((path) => route(path, "fetch-event", { requestMode: "navigate" })),
    route("runs/*", "fetch-event"),
    route("docs/*", "fetch-event"),
    { condition: { urlPattern: new URLPattern({}) }, source: "network" },
  ]);
  const cache = await caches.open(CACHE);
  await cache.addAll([...FILES.map((file) => `${BUILD}/${file}`), SLASH]);
  const fresh = [...PAGES, LIST].map((path) => new Request(path, { cache: "no-cache", redirect: "error" }));
  await cache.addAll(fresh);
  const index = await (await cache.match("./")).text();
  if (!index.includes(BUILD)) throw new Error("index.html is of another build");
  await Promise.allSettled([cachePublishedRuns(cache), ...MANUAL.map((path) => cacheManualPage(cache, path))]);
};

addEventListener("install", (event) => event.waitUntil(install(event)));

// Fires once no tab uses the previous build. Until then, that build may still request its files.
addEventListener("activate", (event) => {
  const deleteOldCaches = async () => {
    const old = (await caches.keys()).filter((name) => name.startsWith(CACHE_PREFIX) && name !== CACHE);
    await Promise.all(old.map((name) => caches.delete(name)));
  };
  event.waitUntil(deleteOldCaches());
});

const changing = new Set([...PAGES, ...MANUAL].map((path) => cacheKey(new URL(path, FOLDER).href)));

addEventListener("fetch", (event) => {
  const address = cacheKey(event.request.url);
  const isPublished = address.startsWith(RUNS);
  if (!isPublished && !changing.has(address)) return;
  const updateCache = (response) => {
    if (isPublished && response.status === 200) {
      const copy = response.clone();
      event.waitUntil(caches.open(CACHE).then((cache) => cache.put(address, copy)));
    }
    return response;
  };
  const fromHost = fetch(event.request).then(updateCache);
  const respond = async () => {
    const timeout = new Promise((resolve) => setTimeout(resolve, MAX_WAIT_MS));
    const response = await Promise.race([fromHost.catch(() => {}), timeout]);
    if (response && response.status < 500) return response;
    return (await caches.match(address, { cacheName: CACHE })) ?? fromHost;
  };
  event.respondWith(respond());
});
