// Before any file of the page is asked for: says which of them cannot be loaded, and why.
const checked = async ({ href, src, integrity }) => {
  href ??= src;
  const name = new URL(href).pathname.split("/").pop();
  try {
    const answer = await fetch(href);
    if (!answer.ok) return `${name}: the host answered ${answer.status}`;
    await answer.arrayBuffer();
  } catch (error) {
    return `${name}: ${error.message}`;
  }
  return fetch(href, { integrity }).then(() => "", () => `${name}: it is cut, or of another build`);
};
let checks;
const cannotLoad = async (reason) => {
  checks ??= Promise.all([...document.querySelectorAll("link[integrity], script[src]:not([integrity])")].map(checked));
  const files = await checks;
  const main = document.querySelector("#start main");
  // The program may have started, or said itself what is wrong.
  if (!main || document.querySelector(".panic")) return;
  const notice = document.createElement("p");
  notice.className = "panic";
  notice.setAttribute("role", "alert");
  const why = files.filter(Boolean).join("; ") || String(reason);
  notice.textContent = `fwit could not be loaded. ${why}. Reload the page; if that does not help, perhaps not all its files are of one build.`;
  // A link's result may already be shown, and stays readable.
  if (main.querySelector(".result")) main.prepend(notice);
  else main.replaceChildren(notice);
};
// A file's failure is told to its element alone: heard on the way down to it.
addEventListener("error", ({ target, message }) => cannotLoad(message ?? `${target.localName} failed`), true);
addEventListener("unhandledrejection", ({ reason }) => cannotLoad(reason));
// The frame below is drawn as the program will draw it: with the view that is asked for
// marked, in the theme that was chosen. The link is marked as soon as it is there: a script
// beside it would wait for the styles, and be late.
const place = CSS.escape(location.hash.split("?")[0] || "#/");
new MutationObserver((_, observer) => {
  if (!document.querySelector("#start main")) return;
  observer.disconnect();
  document.querySelector(`#start nav [href="${place}"]`)?.setAttribute("aria-current", "page");
}).observe(document, { childList: true, subtree: true });
try {
  const theme = localStorage.getItem("fwit.theme");
  if (theme) document.documentElement.dataset.theme = theme;
} catch {
  // No storage in this browser's mode: the colours are the system's.
}
