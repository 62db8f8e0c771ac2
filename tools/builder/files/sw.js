// Service worker for offline use. The build's files come from the cache, and files that change come from the network
// first. Static routes let all other requests bypass it. The web workers, which send the load, use workers.js instead.
const BUILD = "@BUILD@";
// Immutable files.
const FILES = @FILES@;
const SLASH = "@AT@/slash.js";
// Files that change: from the network, or from the cache when offline.
const PAGES = ["./"];
const MANUAL = @MANUAL@;
const LIST = "runs/index.json";
// The newest published files are cached at once, and the others when they are opened.
const MAX_PRECACHED_RUNS = 20;

const FOLDER = new URL("./", location).href;
// Other pages on this host, including other copies of fwit, have their own caches.
const CACHE_PREFIX = `fwit ${FOLDER} `;
const CACHE = CACHE_PREFIX + BUILD;

const route = (pathname, source, condition) => ({
  condition: { ...condition, requestMethod: "GET", urlPattern: new URLPattern({ pathname, baseURL: FOLDER, search: "*" }) },
  source,
});

const RUNS = new URL("runs/", FOLDER).href;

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
  const fresh = [...PAGES, ...MANUAL, LIST].map((path) => new Request(path, { cache: "no-cache", redirect: "error" }));
  await cache.addAll(fresh);
  const index = await (await cache.match("./")).text();
  if (!index.includes(BUILD)) throw new Error("index.html is of another build");
  await cachePublishedRuns(cache).catch(() => {});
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

const changing = new Set([...PAGES, ...MANUAL].map((path) => new URL(path, FOLDER).href));

addEventListener("fetch", (event) => {
  const address = event.request.url.split(/[?#]/)[0].replace(/\/index\.html$/, "/");
  const isPublished = address.startsWith(RUNS);
  if (!isPublished && !changing.has(address)) return;
  const updateCache = (response) => {
    if (isPublished && response.status === 200) {
      const copy = response.clone();
      event.waitUntil(caches.open(CACHE).then((cache) => cache.put(address, copy)));
    }
    return response;
  };
  const fromCache = async (error) => {
    const response = await caches.match(address, { cacheName: CACHE });
    if (!response) throw error;
    return response;
  };
  event.respondWith(fetch(event.request).then(updateCache, fromCache));
});
