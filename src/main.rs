//! fwit's web page: a load tester that runs in a browser, and a viewer for its results.
//!
//! `browser` wraps web-sys and `page` contains the views. The worker module and all code that needs
//! no browser are in `crates/`: see docs/dev/architecture.md.

#[cfg(target_arch = "wasm32")]
mod browser;
#[cfg(target_arch = "wasm32")]
mod page;

#[cfg(target_arch = "wasm32")]
fn main() {
    browser::panic_page::install_panic_hook();
    page::start();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!(
        "fwit is a web page: build it with `trunk build --release`, or start it with `cargo xtask \
         demo`."
    );
    std::process::exit(2);
}
