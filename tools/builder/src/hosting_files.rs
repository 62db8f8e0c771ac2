//! The fixed texts that only a hosted page uses. A build's name covers them.

/// The hosted page's policy blocks everything that it does not name. Connections may go anywhere,
/// because the cluster may be anywhere. `wasm-unsafe-eval` allows compiling WebAssembly, but not
/// evaluating scripts.
pub const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src \
                          'self'; style-src 'self'; img-src 'self'; connect-src * data:; \
                          base-uri 'none'; form-action 'none'";

pub(crate) const TRAILING_SLASH_SCRIPT: &str = include_str!("../files/slash.js");
pub(crate) const SERVICE_WORKER_TEMPLATE: &str = include_str!("../files/sw.js");

pub(crate) const REGISTER_SCRIPT_FILE: &str = "register.js";
pub(crate) const SECOND_SERVICE_WORKER_FILE: &str = "workers.js";

/// The scripts that only hosted pages use. They are in every build, so that its name covers them.
pub(crate) const HOSTED_SCRIPTS: [(&str, &str); 2] = [
    (REGISTER_SCRIPT_FILE, include_str!("../files/register.js")),
    (SECOND_SERVICE_WORKER_FILE, include_str!("../files/workers.js")),
];

/// The script that adds the trailing slash to a URL that ends with `path_segment`.
pub(crate) fn trailing_slash_script(path_segment: &str) -> String {
    TRAILING_SLASH_SCRIPT.replace("@AT@", path_segment)
}
