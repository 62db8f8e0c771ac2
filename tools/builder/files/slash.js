// Some hosts serve the page at “…/@AT@” without redirecting to “…/@AT@/”, but the page's relative URLs need the
// trailing slash. This script is found from both addresses.
if (location.pathname.endsWith("/@AT@")) {
  location.replace(`${location.pathname}/${location.search}${location.hash}`);
}
