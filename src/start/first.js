// Runs before the page's files are requested, and reports which of them cannot be loaded, and why.
const diagnoseFile = async ({ href, src, integrity }) => {
  href ??= src;
  const name = new URL(href).pathname.split("/").pop();
  try {
    const response = await fetch(href);
    if (!response.ok) return `${name}: the host responded with ${response.status}`;
    await response.arrayBuffer();
  } catch (error) {
    return `${name}: ${error.message}`;
  }
  return fetch(href, { integrity }).then(() => "", () => `${name}: it is cut, or of another build`);
};
let checks;
const cannotLoad = async (reason) => {
  checks ??= Promise.all([...document.querySelectorAll("link[integrity], script[src]:not([integrity])")].map(diagnoseFile));
  const files = await checks;
  const main = document.querySelector("#start main");
  // The app may have started, or already reported the error.
  if (!main || document.querySelector(".panic")) return;
  const notice = document.createElement("p");
  notice.className = "panic";
  notice.setAttribute("role", "alert");
  const cause = files.filter(Boolean).join("; ") || String(reason);
  notice.textContent = `fwit could not be loaded. ${cause}. Reload the page; if that does not help, perhaps not all its files are of one build.`;
  // A link's result may already be shown, and stays readable.
  if (main.querySelector(".preview")) main.prepend(notice);
  else main.replaceChildren(notice);
};
// Load errors do not bubble, so listen in the capture phase.
addEventListener("error", ({ target, message }) => cannotLoad(message ?? `${target.localName} failed`), true);
addEventListener("unhandledrejection", ({ reason }) => cannotLoad(reason));
// Make the static frame look as the app will draw it: current view highlighted, saved theme applied.
// An observer highlights the link as soon as it is parsed. A script next to the link would wait for
// the stylesheets, and run too late.
const currentRoute = CSS.escape(location.hash.split("?")[0] || "#/");
new MutationObserver((_, observer) => {
  if (!document.querySelector("#start main")) return;
  observer.disconnect();
  document.querySelector(`#start nav [href="${currentRoute}"]`)?.setAttribute("aria-current", "page");
}).observe(document, { childList: true, subtree: true });
try {
  const theme = localStorage.getItem("fwit.theme");
  if (theme) document.documentElement.dataset.theme = theme;
} catch {
  // Storage is unavailable in this browser mode: use the system's theme.
}
