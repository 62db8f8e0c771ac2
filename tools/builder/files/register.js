
// Offline use, in browsers with static routing for service workers (Chromium from version 123). One service worker
// caches the page. A second one serves only this build's web workers and has no fetch handler, so the load passes
// through neither. If registration fails (for example without storage), the page works without them.
const chromium = navigator.userAgentData?.brands.find(({ brand }) => brand === "Chromium");
if (Number(chromium?.version) >= 123 && navigator.serviceWorker) {
  const build = new URL("./", import.meta.url).href;
  const page = new URL("../", build).href;
  const register = async () => {
    await navigator.serviceWorker.register(`${page}sw.js`);
    await navigator.serviceWorker.register(`${build}workers.js`);
    // Unregister the service workers of earlier builds once their caches are deleted.
    for (const other of await navigator.serviceWorker.getRegistrations()) {
      const name = other.scope.slice(page.length, -1);
      if (!other.scope.startsWith(`${page}fwit-`) || other.scope === build) continue;
      if (!(await caches.has(`fwit ${page} ${name}`))) await other.unregister();
    }
  };
  // Register late: installation downloads the whole build, which would delay the first view.
  document.addEventListener("fwit-loaded", () => register().catch(() => {}));
}
