// Service worker for this build's web workers. It serves the build's files offline. It has no fetch handler, so all
// other requests, including the load, bypass it.
const BUILD = new URL("./", location).href;
const PAGE = new URL("../", BUILD).href;
const condition = { requestMethod: "GET", urlPattern: new URLPattern({ pathname: "*", baseURL: BUILD, search: "*" }) };
// sw.js fills this cache.
const source = { cacheName: `fwit ${PAGE} ${BUILD.slice(PAGE.length, -1)}` };

addEventListener("install", (event) => event.waitUntil(event.addRoutes({ condition, source })));
